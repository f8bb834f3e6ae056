package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.SizeShrinker;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;

/** Finds a short run after which a design's field is not as at boot, for the report of an INCONCLUSIVE check. */
final class LeftoverRun {
    /** A seed of its own, so that each front end shows the same run. */
    private static final long SEED = 0;

    private static final long MAX_STEPS = 300_000;
    private static final int STEPS_SHOWN = 40;

    private LeftoverRun() {}

    /** {@code strict} is the design with its leftovers reported as leaks. Empty if no run is found. */
    static List<String> describe(Design strict) {
        RunSchedule schedule =
                new RunSchedule(strict, Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        RandomSearch.FailingRun found = new RandomSearch(schedule, BatchWorkers.threads(1))
                .run(
                        SEED,
                        Limit.ofSteps(MAX_STEPS),
                        Progress.NONE,
                        failed -> !leftovers(failed.divergence()).isEmpty());
        if (found == null) {
            return List.of();
        }
        SizedRun run = new SizedRun(found.preset().bounds(), found.ops());
        if (SizeShrinker.appliesTo(run.bounds(), run.ops().size())) {
            run = shrinker(strict, run, found.divergence()).shrinkMachine();
        }
        Run shrunk = shrinker(strict, run, found.divergence()).minimiseSteps().run();
        List<Op> steps = shrunk.ops();
        List<String> lines = new ArrayList<>(List.of("After these steps no page is left:"));
        int omitted = Math.max(0, steps.size() - STEPS_SHOWN);
        if (omitted > 0) {
            lines.add("    ... " + Phrases.count(omitted, "step"));
        }
        steps.stream().skip(omitted).forEach(step -> lines.add("    " + OpText.brief(step)));
        lines.add("But these fields are not known to be as at boot:");
        leftovers(shrunk.failure()).forEach(change -> lines.add("    " + change));
        return lines;
    }

    private static SizeShrinker shrinker(Design strict, SizedRun run, Divergence failure) {
        return new SizeShrinker(run, strict, Compare.REFINEMENT, FailureIdentity.of(failure), _ -> true, Stop.NEVER);
    }

    private static List<String> leftovers(Divergence failure) {
        return failure.differences().stream()
                .filter(difference -> difference.place().isLeak())
                .map(Difference::impl)
                .toList();
    }
}
