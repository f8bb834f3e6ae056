package dev.pagetwin.impl.arch.mte;

import static dev.pagetwin.impl.InWords.assertInState;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RandomSteps;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Compares the designs with other stores for saved tags against the reference, step by step. */
class StoredTagsTest {
    private static final int STEPS = 60_000;
    private static final Geometry SMALL = new Geometry(3, 6, 9, 6, 5);
    private static final List<Tuning> TUNINGS = List.of(
            new Tuning(/* slotCache= */ true, /* syncDevice= */ true),
            new Tuning(/* slotCache= */ false, /* syncDevice= */ false));

    @Test
    void everyStoreMatchesTheReferenceStepByStep() {
        List<Supplier<ArchHooks>> designs =
                List.of(MteSlab::new, MteCompressed::new, MteSpilled::new, () -> new MteSpilled(0));
        for (Tuning tuning : TUNINGS) {
            for (Supplier<ArchHooks> design : designs) {
                Kernel reference = new Kernel(SMALL, tuning, new MteSwapTags());
                Kernel other = new Kernel(SMALL, tuning, design.get());
                RandomSteps ofReference = new RandomSteps(SMALL, 7);
                RandomSteps ofOther = new RandomSteps(SMALL, 7);
                for (int step = 0; step < STEPS; step++) {
                    assertThat(ofOther.step(other)).isEqualTo(ofReference.step(reference));
                    if (step % 50 == 0) {
                        assertInState(other, reference.snapshot());
                    }
                    if (step % 5000 == 0) {
                        other.restore(reference.snapshot());
                    }
                }
            }
        }
    }

    @Test
    void aNodeThatAnEmptyIndexKeepsIsALeak() {
        MteSwapTags design = new MteSwapTags(tagBytes -> new SlabTagStore(tagBytes) {
            private int mostNodes;

            @Override
            public int indexNodes() {
                mostNodes = Math.max(mostNodes, super.indexNodes());
                return mostNodes;
            }

            @Override
            public void remove(long key) {
                indexNodes();
                super.remove(key);
            }
        });
        Kernel kernel = new Kernel(SMALL, TUNINGS.get(0), design);
        design.putTags(0, new byte[SMALL.tagBytes()]);
        design.swapInvalidatePage(0);

        List<String> leaks = new ArrayList<>();
        kernel.view().leakedTags(leaks::add);
        assertThat(leaks).containsExactly("the tag store, whose index keeps a node though it is empty");
    }

    @Test
    void prefetchedTagsThatPileUpAreALeak() {
        MteSpilled withoutScans = new MteSpilled() {
            @Override
            public void swapSlotRead(int slot) {
                prefetchTags(slot);
            }
        };

        assertThat(leaksAfterReadingAllSlots(new MteSpilled())).noneMatch(leak -> leak.startsWith("prefetched"));
        assertThat(leaksAfterReadingAllSlots(withoutScans)).contains("prefetched tags that no swap-in needs");
    }

    private static List<String> leaksAfterReadingAllSlots(MteSpilled design) {
        Geometry geometry = new Geometry(1, 1, 1, 40, 4);
        Kernel kernel = new Kernel(geometry, TUNINGS.get(0), design);
        for (int slot = 0; slot < geometry.slots(); slot++) {
            design.putTags(slot, new byte[geometry.tagBytes()]);
            design.swapSlotRead(slot);
        }
        List<String> leaks = new ArrayList<>();
        kernel.view().leakedTags(leaks::add);
        return leaks;
    }

    @Test
    void aSlabObjectThatIsNeverFreedIsALeak() {
        MteSwapTags design = new MteSwapTags(tagBytes -> new SlabTagStore(tagBytes) {
            @Override
            public void remove(long key) {
                forget(key);
            }
        });
        Kernel kernel = new Kernel(SMALL, TUNINGS.get(0), design);
        design.putTags(0, new byte[SMALL.tagBytes()]);
        design.swapInvalidatePage(0);
        List<String> leaks = new ArrayList<>();
        kernel.view().leakedTags(leaks::add);
        assertThat(leaks).containsExactly("the tag store, with 1 allocated and 0 indexed records");
    }
}
