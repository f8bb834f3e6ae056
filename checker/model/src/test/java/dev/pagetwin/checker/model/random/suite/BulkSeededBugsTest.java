package dev.pagetwin.checker.model.random.suite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.memory.CallShrinker;
import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.JavaStatements;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.manager.ManagerChain;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.op.compound.Bulk;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Seeds bugs at the thresholds, in the fast loops and in the manager. The part of the suite for each must find it. */
@Tag("slow")
class BulkSeededBugsTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bulk/ProtectRuns | k.mms.vmaRunLength(mm, va, limitToBlock(at, max)) | limitToBlock(at, max)
            bulk/PteRuns | blockSize - (at & | blockSize + 1 - (at &
            swap/SwapMap | count <= continued | count < continued
            page/FrameWords | REFCOUNT_SHIFT) < overflowed - 1 && | REFCOUNT_SHIFT) < overflowed &&
            arch/mte/store/PackedRuns | (Long.SIZE - TAG_BITS)); | (Long.SIZE - TAG_BITS)) & 7;
            bulk/Bulk | granule = 0; granule < granules; | granule = 0; granule < granules - 1;
            arch/mte/store/Slab | chunks[object >>> objectsPerChunkLog2] | chunks[0]
            arch/mte/store/Slab | Arrays.copyOf(chunks, | Arrays.copyOf(new byte[0][],
            arch/mte/store/Slab | LINK.get(chunk(object), | LINK.get(chunk(0),
            arch/mte/store/SlabTagStore | slab.free(object); | ''
            arch/mte/store/CompressedTagStore | begin + slab.objectBytes(), (byte) 0 | begin + size, (byte) 0
            """)
    void findsTheBug(String sourceFile, String correct, String wrong) throws Exception {
        assertThat(withBug(sourceFile, correct, wrong, "firstFailingRun")).isNotNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bulk/ForkRuns | limitToBlock(to, limitToBlock(from, max)) | limitToBlock(from, max) | bulk.fork
            bulk/MoveRuns | limitToBlock(to, limitToBlock(from, max)) | limitToBlock(from, max) | bulk.mremap
            bulk/ZapRuns | PteCodec.isDirty(pte) && k.cache.holds(pfn) | false | bulk.
            """)
    void theSearchFindsTheBugInItsLastStep(String sourceFile, String correct, String wrong, String call)
            throws Exception {
        assertThat(withBug(sourceFile, correct, wrong, "lastStepOfSearch"))
                .asString()
                .startsWith(call);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            manager/PageBytes | startOf(own) + PAGE, | startOf(own) + PAGE - 1, | expected 0, found
            manager/Pins | frame >= endOfOrdinary | frame >= parts.config.frames() | a long-term pin
            manager/Cma | parts.frames.withhold(first, size); | '' | which is a device's
            manager/Cma | available.takeUpTo(size).first() | start | overlaps another
            manager/Pins | frame = view.pinnedPage(mm, va); | unpin(mm, va); | has left frame
            """)
    void aChainShowsTheBugOfTheManagerInFewCalls(String sourceFile, String correct, String wrong, String finding)
            throws Exception {
        assertThat(withBug(sourceFile, correct, wrong, "reportOfManager"))
                .asString()
                .contains(finding)
                .satisfies(report -> assertThat(report.lines()).hasSizeLessThanOrEqualTo(10));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            manager/SystemCalls | Ids.vpn(to + done), pagesOfVma | Ids.vpn(to - done), pagesOfVma | mremap(
            manager/Cma | available.add(head, pagesInCma); | '' | cmaAlloc
            """)
    void aChainShowsTheRareBugOfTheManager(String sourceFile, String correct, String wrong, String finding)
            throws Exception {
        assertThat(withBug(sourceFile, correct, wrong, "reportOfManager"))
                .asString()
                .contains(finding);
    }

    private Object withBug(String sourceFile, String correct, String wrong, String method) throws Exception {
        try (SeededBulkLoader loader = SeededBulkLoader.compile(directory, sourceFile, correct, wrong)) {
            return loader.loadClass(WithBug.class.getName()).getMethod(method).invoke(null);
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
            return SuitePart.TINY_THRESHOLDS.runs(SuitePart.SEED).stream()
                    .filter(planned -> planned.execute() != null)
                    .findFirst()
                    .orElse(null);
        }

        public static String lastStepOfSearch() {
            return SuitePart.BULK_SEARCH.runs(SuitePart.SEED).stream()
                    .map(PlannedRun::execute)
                    .filter(Objects::nonNull)
                    .map(failure -> OpText.of(failure.ops().getLast()))
                    .findFirst()
                    .orElseThrow();
        }

        public static String reportOfManager() {
            for (ManagerChain test : ManagerChain.draw(SuitePart.SEED)) {
                if (test.findFailure(new CallTimer()) instanceof MemoryMismatch failure) {
                    CallShrinker.Replay replay =
                            chain -> new ManagerChain(test.machine(), chain).findFailure(new CallTimer());
                    MemoryMismatch shrunk = Chains.inSession(() -> CallShrinker.shrink(failure, replay, _ -> {}));
                    return String.join("\n", JavaStatements.of(shrunk));
                }
            }
            return "no failure";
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
