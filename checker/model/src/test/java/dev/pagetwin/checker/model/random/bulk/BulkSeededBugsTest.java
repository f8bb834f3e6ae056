package dev.pagetwin.checker.model.random.bulk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Seeds bugs in the fast loops and the slab. {@link BulkCheck} must find and shrink each with seed 0.
 * Most tests name only the last call, with its number.
 */
@Tag("slow")
class BulkSeededBugsTest {
    @TempDir
    private Path directory;

    @Test
    void findsForkPastChildsBlock() throws Exception {
        String report = reportWithBug("bulk/MapRuns", "room(to, room(from, max))", "room(from, max)");
        assertThat(report).contains(" 4  fork mm=M child=Y\nafter");
    }

    @Test
    void findsPopulateOmittingLastFrame() throws Exception {
        String report = reportWithBug("bulk/MapRuns", "widenPfnBounds(mm, page, i)", "widenPfnBounds(mm, page, i - 1)");
        assertThat(report).contains(" 3  populate mm=M va=0 len=2 page=0 value=1\nafter");
    }

    @Test
    void findsMprotectPastVma() throws Exception {
        String report = reportWithBug("bulk/ChangeRuns", "k.mms.vmaRunLength(mm, va, room(at, max))", "room(at, max)");
        assertThat(report).contains(" 5  mprotect mm=M va=9 len=2 prot=NONE mte=false\nafter");
    }

    @Test
    void findsMovePastDestinationBlock() throws Exception {
        String report = reportWithBug("bulk/ChangeRuns", "room(to, room(from, max))", "room(from, max)");
        assertThat(report).contains(" 4  mremap mm=M va=10 len=2 size=3 to=7\nafter");
    }

    @Test
    void findsZapPastBlock() throws Exception {
        String report = reportWithBug("bulk/ZapRuns", "room(at, max)", "max");
        assertThat(report).contains(" 4  mremap mm=M va=0 len=1 size=2 to=7\nafter");
    }

    @Test
    void findsSwapOutPastDevice() throws Exception {
        String report =
                reportWithBug("bulk/SwapOutRuns", "Math.min(max, slots)", "Math.min(max, k.geometry.slots() - slot)");
        assertThat(report).contains(" 4  swapOut mm=M va=8 len=9 slot=0\nafter");
    }

    @Test
    void findsSwapInPastVma() throws Exception {
        String report = reportWithBug("bulk/SwapInRuns", "k.mms.vmaRunLength(mm, va, room(at, max))", "room(at, max)");
        assertThat(report).contains(" 6  swapIn mm=M va=9 len=2 page=18\nafter");
    }

    @Test
    void findsBlockOnePteTooLong() throws Exception {
        String report = reportWithBug("bulk/PteRuns", "Math.min(PageTables.BLOCK -", "Math.min(PageTables.BLOCK + 1 -");
        assertThat(report).contains(" 3  populate mm=M va=6 len=3 page=0 value=1\nafter");
    }

    @Test
    void findsSetTagsOmittingLastGranule() throws Exception {
        String report =
                reportWithBug("bulk/Bulk", "granule = 0; granule < granules;", "granule = 0; granule < granules - 1;");
        assertThat(report).contains(" 5  setTags mm=M va=10 len=1 run-length=1 seed=929\nafter");
    }

    @Test
    void findsSlabUsingOnlyItsFirstChunk() throws Exception {
        String report = reportWithBug("arch/mte/store/Slab", "chunks[object >>> shift]", "chunks[0]");
        assertThat(report).isEqualTo("""
                bulk calls fail with design mte-slab
                bounds mms=2 vas=20 pages=20 slots=20 granules=4096 devices=1
                profile save=WRITEBACK slot-cache=false device=SYNC
                  1  step mmap mm=A va=v0 len=20 prot=rw mte=yes
                  2  populate mm=A va=0 len=5 page=0 value=1
                  3  setTags mm=A va=0 len=1 run-length=1 seed=447
                  4  swapOut mm=A va=0 len=5 slot=0
                after call 4:
                  slot s0 / content / tags: spec b in granule 0, impl 0 (3844 of 4096 granules differ)""");
    }

    @Test
    void findsSlabLosingChunksWhenItsTableGrows() throws Exception {
        String report = reportWithBug("arch/mte/store/Slab", "Arrays.copyOf(chunks,", "Arrays.copyOf(new byte[0][],");
        assertThat(report).contains(" 3  swapOut mm=A va=0 len=17 slot=0\nafter");
    }

    @Test
    void findsSlabReadingFreeListFromWrongChunk() throws Exception {
        String report = reportWithBug("arch/mte/store/Slab", "INT.get(chunk(object),", "INT.get(chunk(0),");
        assertThat(report).contains(" 8  swapOut mm=A va=6 len=2 slot=0\nafter");
    }

    @Test
    void findsLeakedSlabObject() throws Exception {
        String report = reportWithBug("arch/mte/store/SlabTagStore", "slab.free(object);", "");
        assertThat(report).contains(" 6  swapoff device=0 page=36\nafter");
    }

    @Test
    void findsStaleBytesInReusedObject() throws Exception {
        String report = reportWithBug(
                "arch/mte/store/CompressedTagStore", "begin + slab.objectBytes(), (byte) 0", "begin + size, (byte) 0");
        assertThat(report).contains(" 9  swapOut mm=A va=4 len=1 slot=0\nafter");
    }

    private String reportWithBug(String sourceFile, String correct, String wrong) throws Exception {
        try (SeededBulkLoader loader = SeededBulkLoader.compile(directory, sourceFile, correct, wrong)) {
            return (String) loader.loadClass(DefaultCheck.class.getName())
                    .getMethod("report")
                    .invoke(null);
        }
    }

    /** Runs inside a {@link SeededBulkLoader}. */
    public static final class DefaultCheck {
        private DefaultCheck() {}

        public static String report() {
            BulkFailure failure = BulkCheck.run(0, Stop.NEVER, Progress.NONE).failure();
            return failure == null ? "PASS" : String.join("\n", failure.lines());
        }
    }
}
