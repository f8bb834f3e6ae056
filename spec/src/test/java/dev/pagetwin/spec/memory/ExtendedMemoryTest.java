package dev.pagetwin.spec.memory;

import static dev.pagetwin.spec.memory.Memory.pointer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.LinuxErrors.Code;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Page 0 is private and tagged, pages 1 and 2 are shared and untagged, and page 3 is a hole. */
class ExtendedMemoryTest {
    private final MemorySpecification memory = new MemorySpecification(new Limits(3, 8, 8, 0));

    @BeforeEach
    void mapBothKinds() {
        memory.mmap(0, 0, 1, Prot.RW, /* tagged= */ true);
        memory.stg(0, pointer(0, 0, 5));
        memory.mmap(0, 1, 2, Prot.RW, /* tagged= */ false, Set.of(MapFlag.SHARED));
    }

    @Test
    void aSharedPageStaysOnePageWhereverItMoves() {
        memory.fork(0, 1);
        memory.mremap(1, 2, 1, 6, 1);
        memory.store(1, pointer(6, 9, 0), (byte) 7);
        memory.dontNeed(0, 1, 2);

        assertThat(memory.load(0, pointer(2, 9, 0))).isEqualTo((byte) 7);
        assertThat(memory.load(0, pointer(1, 9, 0))).isZero();
    }

    @Test
    void onlyATaggedMappingSeesOrSetsTheTagsOfASharedPage() {
        memory.fork(0, 1);
        memory.mprotect(1, 1, 1, Prot.RW, /* tagged= */ true);
        memory.stg(1, pointer(1, 0, 3));
        memory.stg(0, pointer(1, 0, 4));
        assertThat(memory.ldg(0, pointer(1, 0, 0))).isZero();

        memory.mprotect(0, 1, 1, Prot.RW, /* tagged= */ true);
        assertThat(memory.ldg(0, pointer(1, 0, 0))).isEqualTo(3);
    }

    @Test
    void adviceHoldsInAChildUntilItIsUndone() {
        memory.advise(0, 0, 1, ForkAdvice.WIPEONFORK);
        memory.advise(0, 1, 2, ForkAdvice.DONTFORK);
        memory.advise(0, 2, 1, ForkAdvice.DOFORK);
        memory.fork(0, 1);
        assertThat(memory.pagesOf(1)).containsOnlyKeys(0, 2);
        assertThat(memory.ldg(1, pointer(0, 0, 0))).isZero();
        assertThat(memory.pagesOf(1).get(0).flags().wipeOnFork()).isTrue();

        memory.advise(0, 0, 1, ForkAdvice.KEEPONFORK);
        memory.fork(0, 2);
        assertThat(memory.ldg(2, pointer(0, 0, 0))).isEqualTo(5);
    }

    @Test
    void pagesMoveOnlyWithoutRoom() {
        assertThat(memory.mremapMayMove(0, 0, 1, 4, 2)).isTrue();
        assertThat(memory.mremapMayMove(0, 4, 2, 0, 4)).isFalse();
        assertThat(memory.ldg(0, pointer(4, 0, 0))).isEqualTo(5);
    }

    @Test
    void refusalsChangeNothing() {
        memory.mmap(0, 3, 1, Prot.RW, /* tagged= */ false, Set.of(MapFlag.SHARED, MapFlag.NOREPLACE));
        MemorySpecification before = memory.copy();

        assertRefused(() -> memory.mmap(0, 3, 2, Prot.RW, /* tagged= */ false, Set.of(MapFlag.NOREPLACE)));
        assertRefused(() -> memory.advise(0, 0, 2, ForkAdvice.WIPEONFORK));
        assertRefused(() -> memory.mremap(0, 2, 2, 5, 2));
        assertThat(memory.hasStateOf(before)).isTrue();
    }

    private static void assertRefused(Runnable call) {
        assertThatExceptionOfType(Refused.class).isThrownBy(call::run);
    }

    @Test
    void linuxAdvisesTheVmasBeforeASharedOne() {
        assertThat(new LinuxOutcomes(memory, 0).advise(0, 3, ForkAdvice.WIPEONFORK))
                .singleElement()
                .satisfies(outcome -> outcome.effect().accept(memory));
        assertThat(memory.pagesOf(0).values())
                .map(page -> page.flags().wipeOnFork())
                .containsExactly(true, false, false);
    }

    @Test
    void eachFaultHasItsCode() {
        LinuxErrors linux = new LinuxErrors(memory, 0, Oddity.NONE);

        assertThat(linux.mmap(2, 2, Set.of(MapFlag.NOREPLACE))).containsExactly(Code.EEXIST);
        assertThat(linux.change(2, 2)).containsExactly(Code.ENOMEM);
        assertThat(linux.advise(2, 2, ForkAdvice.WIPEONFORK)).containsExactly(Code.EINVAL, Code.ENOMEM);
        assertThat(linux.mremap(0, 1, 0, 2, /* mayMove= */ false)).containsExactly(Code.ENOMEM);
        assertThat(linux.mremap(0, 1, 4, 2, /* mayMove= */ true)).isEmpty();
        assertThat(linux.mremap(1, 2, 2, 2, /* mayMove= */ false)).containsExactly(Code.EINVAL);
        assertThat(linux.mremap(0, 2, 4, 2, /* mayMove= */ false)).containsExactly(Code.EFAULT);
        assertThat(linux.access(2, 2, Prot.RO, /* checksTag= */ false)).containsExactly(Code.SEGV_MAPERR);
        assertThat(new LinuxErrors(memory, 0, Oddity.EMPTY).change(3, 1)).isEmpty();
        assertThat(new LinuxErrors(memory, 0, Oddity.MISALIGNED).change(0, 1)).containsExactly(Code.EINVAL);
    }
}
