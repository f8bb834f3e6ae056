package dev.pagetwin.impl.page;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Queries and updates of a packed frame word agree with those of its separate fields. */
class FrameWordTest {
    private static final int CASES = 200_000;
    private static final int[] COUNTS = {0, 1, 1, 1, 2, 2, 3, 126, 127, 128, 200, 254, 300};
    private static final @PfnNo int PFN = Ids.pfn(0);

    private final Frames frames = new Frames(new Geometry(1, 1, 4, 8, 2, 0, 1));
    private final FrameWords parts = new FrameWords(1, Thresholds.REAL);
    private final Random random = new Random(5);

    /** A random frame word, biased towards the flags of an ordinary page. */
    private long word() {
        parts.keepOnly(0, 0);
        for (int flag = 1; flag < 256; flag <<= 1) {
            boolean usual = flag == FrameWord.ALLOCATED;
            parts.set(0, flag, usual != (random.nextInt(6) == 0));
        }
        parts.setOrder(0, random.nextInt(6) == 0 ? 1 : 0);
        parts.setLock(0, random.nextInt(6) == 0 ? 1 + random.nextInt(3) : 0);
        parts.setData(0, random.nextInt(16));
        parts.setSlot(0, random.nextInt(6) == 0 ? random.nextInt(8) : Ids.NO_SLOT);
        parts.setCount(0, FrameWords.REFCOUNT_SHIFT, COUNTS[random.nextInt(COUNTS.length)]);
        parts.setCount(0, FrameWords.MAPCOUNT_SHIFT, COUNTS[random.nextInt(COUNTS.length)]);
        return parts.words[0];
    }

    @Test
    void packedShareMatchesFieldUpdates() {
        int taken = 0;
        for (int i = 0; i < CASES; i++) {
            long word = word();
            boolean exposes = random.nextBoolean();
            frames.words()[PFN] = word;
            if (FrameWord.canShare(word, FrameWord.requiredFlags(exposes, /* exclusive= */ false), parts.highCounts)) {
                assertThat(frames.large(PFN)).as("the folio is large").isFalse();
                assertThat(!exposes || frames.tagged(PFN)).isTrue();
                assertThat(frames.tryShareWithChild(PFN)).isTrue();
                assertThat(frames.words()[PFN]).isEqualTo(FrameWord.afterSharing(word));
                taken++;
            }
            boolean writable = random.nextBoolean();
            boolean wanted = FrameWord.canChangeProtection(word, FrameWord.requiredFlags(exposes, writable));
            assertThat(wanted)
                    .isEqualTo(parts.order(0) == 0
                            && (!exposes || parts.has(0, FrameWord.MTE_TAGGED))
                            && (!writable || parts.has(0, FrameWord.ANON_EXCLUSIVE)));
        }
        assertThat(taken).isGreaterThan(CASES / 10);
    }

    @Test
    void packedDropMatchesFieldUpdates() {
        int sole = 0;
        int shared = 0;
        for (int i = 0; i < CASES; i++) {
            long word = word();
            boolean dirty = random.nextBoolean();
            frames.words()[PFN] = word;
            if (FrameWord.isMappedOnce(word)) {
                assertThat(frames.isSmallAndUncached(PFN))
                        .as("the folio is small and in no cache")
                        .isTrue();
                assertThat(frames.dropMappingAndReference(PFN, dirty)).isTrue();
                frames.clearTagFlags(PFN);
                frames.release(PFN);
                assertThat(frames.words()[PFN]).isEqualTo(FrameWord.UNUSED);
                sole++;
            } else if (FrameWord.isMappedSeveralTimes(word, parts.highCounts)) {
                assertThat(frames.isSmallAndUncached(PFN))
                        .as("the folio is small and in no cache")
                        .isTrue();
                assertThat(frames.dropMappingAndReference(PFN, /* dirty= */ false))
                        .isFalse();
                assertThat(frames.words()[PFN]).isEqualTo(FrameWord.afterUnmapping(word));
                shared++;
            }
        }
        assertThat(sole).isGreaterThan(CASES / 50);
        assertThat(shared).isGreaterThan(CASES / 20);
    }

    @Test
    void noLargeFolioRemainsAfterAllAreSplitOrFreed() {
        assertThat(frames.noneLarge()).as("no folio is large").isTrue();
        frames.allocate(Ids.pfn(0));
        frames.allocate(Ids.pfn(1));
        frames.prepCompound(Ids.pfn(0), 1);
        assertThat(frames.noneLarge()).as("no folio is large").isFalse();
        frames.split(Ids.pfn(0), 0);
        assertThat(frames.noneLarge()).as("no folio is large").isTrue();
        frames.prepCompound(Ids.pfn(0), 1);
        frames.release(Ids.pfn(0));
        assertThat(frames.noneLarge()).as("no folio is large").isFalse();
        frames.release(Ids.pfn(1));
        assertThat(frames.noneLarge()).as("no folio is large").isTrue();
    }
}
