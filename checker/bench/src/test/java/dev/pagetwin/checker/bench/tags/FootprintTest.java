package dev.pagetwin.checker.bench.tags;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.SavedTagStore;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Prot;
import org.junit.jupiter.api.Test;

/** The memory that the implementation needs, measured from outside. */
class FootprintTest {
    private static final int FRAMES = 1 << 18;
    private static final int SLOTS = FRAMES / 4;
    private static final int GRANULES = 256;

    /** One GiB in pages of 4 KiB, with a quarter of that as swap, and two address spaces that can map all. */
    private static final Geometry GIB = new Geometry(2, FRAMES + SLOTS, FRAMES, SLOTS, GRANULES, 64, 9, 1, 16);

    @Test
    void bookkeepingTakesFortyBytesAFrameAndTagBytesAreForTaggedPagesOnly() {
        Kernel k = new Kernel(GIB, new Tuning(/* slotCache= */ false, /* syncDevice= */ false), new MteSwapTags());
        k.mmap.mmap(0, 0, FRAMES, Prot.RW, true);
        for (int i = 0; i < FRAMES; i++) {
            assertThat(k.fault.fault(0, i, /* write= */ true, i)).isEqualTo(ResultCode.OK);
        }
        long bookkeeping = ArrayBytes.reachableFrom(k.view());
        assertThat(bookkeeping).isBetween(20L * FRAMES, 40L * FRAMES);
        for (int i = 0; i < FRAMES; i += 10) {
            k.stg.stg(0, i, i % GRANULES, 1 + i % 15);
        }
        long tagBytes = FRAMES / 10L * GIB.tagBytes();
        assertThat(ArrayBytes.reachableFrom(k.view()) - bookkeeping).isBetween(tagBytes, tagBytes + (1 << 20));
        k.checkRep();
    }

    @Test
    void aUniformlyTaggedPageFreesItsTagBuffer() {
        Frames frames = new Frames(GIB);
        frames.setTag(0, 0, 7);
        long withOneChunk = ArrayBytes.reachableFrom(frames);
        for (int pfn = 0; pfn < 10_000; pfn++) {
            for (int granule = 0; granule < GRANULES; granule++) {
                frames.setTag(pfn, granule, 7);
            }
        }
        assertThat(ArrayBytes.reachableFrom(frames)).isEqualTo(withOneChunk);
    }

    @Test
    void emptyNodesOfTheSlotIndexAreFreed() {
        SavedTagStore store = new CompressedTagStore(GIB.tagBytes());
        long empty = ArrayBytes.reachableFrom(store);
        for (int key = 0; key < 10_000; key++) {
            store.put(key, new byte[GIB.tagBytes()]);
            store.remove(key);
        }
        assertThat(ArrayBytes.reachableFrom(store) - empty).isLessThan(5_000);
    }
}
