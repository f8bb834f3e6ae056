package dev.pagetwin.checker.model.random.suite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.op.compound.Bulk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Seeds bugs in the fast loops and the slab that no mutation operator makes. The bulk calls of the suite must find
 * each.
 */
@Tag("slow")
class BulkSeededBugsTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bulk/ForkRuns | limitToBlock(to, limitToBlock(from, max)) | limitToBlock(from, max)
            bulk/PopulateRuns | widenPfnBounds(mm, page, i) | widenPfnBounds(mm, page, i - 1)
            bulk/ProtectRuns | k.mms.vmaRunLength(mm, va, limitToBlock(at, max)) | limitToBlock(at, max)
            bulk/MoveRuns | limitToBlock(to, limitToBlock(from, max)) | limitToBlock(from, max)
            bulk/ZapRuns | limitToBlock(at, max) | max
            bulk/SwapOutRuns | Math.min(max, slotsLeft) | Math.min(max, k.geometry.slots() - slot)
            bulk/SwapInRuns | k.mms.vmaRunLength(mm, va, limitToBlock(at, max)) | limitToBlock(at, max)
            bulk/PteRuns | Math.min(PageTables.BLOCK - | Math.min(PageTables.BLOCK + 1 -
            bulk/Bulk | granule = 0; granule < granules; | granule = 0; granule < granules - 1;
            arch/mte/store/Slab | chunks[object >>> objectsPerChunkLog2] | chunks[0]
            arch/mte/store/Slab | Arrays.copyOf(chunks, | Arrays.copyOf(new byte[0][],
            arch/mte/store/Slab | LINK.get(chunk(object), | LINK.get(chunk(0),
            arch/mte/store/SlabTagStore | slab.free(object); | ''
            arch/mte/store/CompressedTagStore | begin + slab.objectBytes(), (byte) 0 | begin + size, (byte) 0
            """)
    void findsTheBug(String sourceFile, String correct, String wrong) throws Exception {
        try (SeededBulkLoader loader = SeededBulkLoader.compile(directory, sourceFile, correct, wrong)) {
            assertThat(loader.loadClass(WithBug.class.getName())
                            .getMethod("firstFailingRun")
                            .invoke(null))
                    .isNotNull();
        }
    }

    @Test
    void aFailureIsKeptAsAShortFileThatPassesAfterTheFix() throws Exception {
        String text;
        try (SeededBulkLoader loader = SeededBulkLoader.compile(
                directory,
                "bulk/ProtectRuns",
                "k.mms.vmaRunLength(mm, va, limitToBlock(at, max))",
                "limitToBlock(at, max)")) {
            text = (String) loader.loadClass(WithBug.class.getName())
                    .getMethod("counterexample")
                    .invoke(null);
        }
        Counterexample cex = Counterexamples.parse("found.cex", text);
        assertThat(cex.ops()).hasSizeLessThanOrEqualTo(6).last().isInstanceOf(Bulk.Mprotect.class);
        assertThat(TargetReplay.of(cex, Designs.reference(), Compare.STATE))
                .isEqualTo(new TargetReplay(null, null, null));
    }

    @Test
    void aFastLoopThatIsSkippedIsNoPass() throws Exception {
        try (SeededBulkLoader loader =
                SeededBulkLoader.compile(directory, "bulk/ZapRuns", "!swapped && !anyPins &&", "false &&")) {
            assertThatThrownBy(() -> loader.loadClass(WithBug.class.getName())
                            .getMethod("runFastLoops")
                            .invoke(null))
                    .cause()
                    .isInstanceOf(Unsupported.class)
                    .hasMessageContaining("found 0 PTEs in the fast loop ZAP");
        }
    }

    /** Runs inside a {@link SeededBulkLoader}. */
    public static final class WithBug {
        private WithBug() {}

        public static PlannedRun firstFailingRun() {
            // These bugs lie at edges and in large stores, whose runs come last.
            List<PlannedRun> runs = new ArrayList<>(SuitePart.BULK_CALLS.runs(SuitePart.SEED));
            Collections.reverse(runs);
            return runs.stream()
                    .filter(planned -> planned.execute() != null)
                    .findFirst()
                    .orElse(null);
        }

        public static void runFastLoops() {
            SuitePart.FAST_LOOPS.runs(SuitePart.SEED).forEach(PlannedRun::execute);
        }

        public static String counterexample() throws CexException {
            PlannedRun planned = SuitePart.BULK_CALLS.runs(SuitePart.SEED).stream()
                    .filter(run -> run.execute() != null)
                    .findFirst()
                    .orElseThrow();
            String text = Counterexamples.print(new RandomFailureShrinker(0, Stop.NEVER)
                    .shrink(planned.design(), planned.compare(), planned.execute()));
            assertThat(TargetReplay.of(Counterexamples.parse("found.cex", text), planned.design(), planned.compare())
                            .failure())
                    .isNotNull();
            return text;
        }
    }
}
