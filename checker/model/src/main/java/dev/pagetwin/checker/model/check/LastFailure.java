package dev.pagetwin.checker.model.check;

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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays the counterexample of a design's earlier version first, so that the user hears at once if the bug remains.
 */
public final class LastFailure {
    private record Document(String replayed) {}

    private LastFailure() {}

    /**
     * Returns the result of the whole check, or null if the steps pass now or {@code --baseline} lists their failure.
     */
    public static @Nullable RunResult replay(Counterexample last, Design design, Compare compare, RunContext context) {
        context.progress().at("replaying the last failure", 0, 0);
        TargetReplay replay = Watchdog.watch(() -> TargetReplay.of(last, design, compare));
        Counterexample failed = replay.failure();
        Divergence divergence = replay.divergence();
        if (failed == null || divergence == null || context.baseline().accepts(FailureResults.signature(divergence))) {
            return null;
        }
        // Shrink again: the steps may now show another bug, which needs only some of them.
        Preset preset = Preset.withAllOperations(last.preset(), "counterexample bounds", failed.bounds());
        RandomSearch.FailingRun found = new RandomSearch.FailingRun(preset, failed.ops(), divergence);
        Counterexample shrunk = new RandomFailureShrinker(context.seed(), context.stop())
                .shrink(design, failed.compare(), found)
                .withSource(last.source());
        TestResult test = FailureResults.fileWriter(context).write(shrunk, design, /* notes= */ List.of());
        Document document = new Document(last.id());
        return new RunResult(
                List.of(test.withSignature(FailureResults.signature(divergence))),
                /* summary= */ List.of(),
                design.name() + " still fails the steps of the last failure; see "
                        + FailureResults.fileName(test, shrunk),
                document,
                /* html= */ null);
    }
}
