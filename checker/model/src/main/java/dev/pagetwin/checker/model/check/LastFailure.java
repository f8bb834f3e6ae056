package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays the counterexample of an earlier version of a design on the present version, before any search. If the bug is
 * still there, the user hears so at once.
 */
public final class LastFailure {
    /** The contents of the JSON report: the id of the replayed counterexample. */
    private record Document(String replayed) {}

    private LastFailure() {}

    /**
     * Replays the steps of {@code last} on the design. If they still fail, shrinks them, writes the new counterexample,
     * and returns the result of the whole check.
     *
     * @return null if the steps pass now, or if their failure is a known one that {@code --baseline} lists
     */
    public static @Nullable RunResult replay(Counterexample last, Design design, Compare compare, RunContext context) {
        // The zeros are the work done and the total work, which a replay does not count.
        context.progress().at("replaying the last failure", 0, 0);
        TargetReplay replay = Watchdog.watch(() -> TargetReplay.of(last, design, compare));
        Counterexample failed = replay.failure();
        Divergence divergence = replay.divergence();
        if (failed == null || divergence == null || context.baseline().accepts(FailureResults.signature(divergence))) {
            return null;
        }
        // Shrink the steps again: they may now show another bug, which needs only some of them. The shrinker expects a
        // failing run of a random search. So present the steps as such a run, on a preset with their own bounds.
        Preset preset = new Preset(
                last.preset(),
                "counterexample bounds",
                failed.bounds(),
                Preset.OPTIONAL_PATHS,
                /* disabled= */ Set.of());
        RandomSearch.FailingRun found = new RandomSearch.FailingRun(preset, failed.ops(), divergence);
        Counterexample shrunk = new RandomFailureShrinker(context.seed(), context.stop())
                .shrink(design, failed.compare(), found)
                .withSource(last.source());
        // Writing the counterexample's file also gives the failed test to report.
        TestResult test = FailureResults.fileWriter(context).write(shrunk, design, /* notes= */ List.of());
        Document document = new Document(last.id());
        return new RunResult(
                List.of(test.withSignature(FailureResults.signature(divergence))),
                /* summary= */ List.of(),
                design.name() + " still fails the steps of the last failure; see "
                        + FailureResults.fileName(test, shrunk),
                document,
                verdict -> new RunPage(
                                "check",
                                verdict,
                                /* notes= */ List.of(),
                                FailureResults.linksToPage(shrunk),
                                /* sections= */ List.of(),
                                document)
                        .html());
    }
}
