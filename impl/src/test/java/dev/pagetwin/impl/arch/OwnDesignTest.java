package dev.pagetwin.impl.arch;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.Mte;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Prot;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The hooks that a user's design must implement, and the ones that it may leave out. */
class OwnDesignTest {
    /** The smallest store that keeps its promises. */
    public static class OwnStore extends Mte {
        private final Map<Integer, byte[]> saved = new HashMap<>();

        @Override
        public boolean prepareToSwap(int pfn, int slot) {
            if (env().tagged(pfn) && env().allocTagBuffer()) {
                env().readTags(
                                pfn,
                                saved.computeIfAbsent(
                                        slot, _ -> new byte[env().geometry().tagBytes()]));
                return true;
            }
            return !env().tagged(pfn);
        }

        @Override
        public void swapRestore(int slot, int pfn) {
            if (saved.containsKey(slot) && env().tryTagLock(pfn)) {
                env().writeTags(pfn, saved.get(slot));
                env().setTagged(pfn);
            }
        }

        @Override
        public void swapInvalidatePage(int slot) {
            saved.remove(slot);
        }

        @Override
        public void swapInvalidateArea(int type) {
            saved.clear();
        }

        @Override
        public boolean expectedTags(int mm, int va, int slot, byte[] tagsOut) {
            if (saved.containsKey(slot)) {
                NibbleTags.unpack(saved.get(slot), tagsOut);
            }
            return saved.containsKey(slot);
        }

        @Override
        public void leakedTags(Consumer<String> report) {
            saved.keySet().stream().filter(env()::slotFree).sorted().forEach(slot -> report.accept("slot " + slot));
        }
    }

    @Test
    void tagsSurviveInAUserDefinedStore() {
        Kernel k = new Kernel(
                new Geometry(1, 1, 1, 1, 2),
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                new OwnStore());
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        k.stg.stg(0, 0, 1, 6);
        k.reclaim.addToSwap(0, 0);
        k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER);
        k.reclaim.writeback(0, FailNth.NEVER);
        assertThatResult(k.reclaim.drop(0, /* busy= */ false)).isEqualTo(ResultCode.OK);
        k.swapIn.lookup(0, 0);
        k.swapIn.read(0, 0, /* bypass= */ true);
        k.swapIn.map(0);
        assertThatResult(k.ldg.ldg(0, 0, 1)).isEqualTo(ResultCode.value(6));
        k.view().leakedTags(hasLeakedTags -> assertThat(hasLeakedTags).isNull());
    }

    @Test
    void aDesignThatDoesNotSaveItsStateSaysSo() {
        Kernel k = new Kernel(
                new Geometry(1, 1, 1, 1, 2),
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                new OwnStore());
        assertThat(k.canSnapshot()).as("the kernel can be saved").isFalse();
        assertThatThrownBy(k::snapshot)
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("OwnStore")
                .hasMessageContaining("canSave");
    }
}
