package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.trace.LastWrites;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.SizeShrinker;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A short run after which a design's field is not as at boot, for the report of an INCONCLUSIVE check. */
record LeftoverRun(Bounds bounds, Run run) {
    private static final int STEPS_SHOWN = 40;

    /** For a leftover whose run is not known, such as one that an exhaustive search has seen. */
    private static final LeftoverSighting ANYWHERE =
            new LeftoverSighting.InSearch(Presets.forRandomTests(), /* seed= */ 0, 300_000);

    /** {@code strict} is the design with its leftovers reported as leaks. Null if no run is found. */
    static @Nullable LeftoverRun find(Design strict, @Nullable LeftoverSighting sighting) {
        LeftoverRun repeated = sighting == null ? null : repeat(strict, sighting);
        return repeated == null ? repeat(strict, ANYWHERE) : repeated;
    }

    private static @Nullable LeftoverRun repeat(Design strict, LeftoverSighting sighting) {
        return switch (sighting) {
            case LeftoverSighting.InRun(Bounds bounds, List<Op> ops) -> {
                Run run = Run.of(bounds, strict, Compare.REFINEMENT, ops);
                Divergence failure = run.divergence();
                yield failure == null || leftovers(failure).isEmpty()
                        ? null
                        : shrink(strict, new SizedRun(bounds, run.ops()), failure);
            }
            case LeftoverSighting.InSearch search -> search(strict, search);
        };
    }

    private static @Nullable LeftoverRun search(Design strict, LeftoverSighting.InSearch search) {
        RunSchedule schedule = new RunSchedule(strict, Compare.REFINEMENT, search.presets(), SeededBugRun.committed());
        RandomSearch.FailingRun found = new RandomSearch(schedule, BatchWorkers.threads(1))
                .run(
                        search.seed(),
                        Limit.ofSteps(search.steps()),
                        Progress.NONE,
                        failed -> !leftovers(failed.divergence()).isEmpty());
        return found == null
                ? null
                : shrink(strict, new SizedRun(found.preset().bounds(), found.ops()), found.divergence());
    }

    private static LeftoverRun shrink(Design strict, SizedRun found, Divergence failure) {
        SizedRun run = found;
        if (SizeShrinker.appliesTo(run.bounds(), run.ops().size())) {
            run = shrinker(strict, run, failure).shrinkMachine();
        }
        return new LeftoverRun(
                run.bounds(), shrinker(strict, run, failure).minimiseSteps().run());
    }

    /** @param probed the design with the probes of {@link LastWrites} */
    List<String> describe(Design probed, Set<String> fieldsWithLeftovers) {
        List<Op> steps = run.ops();
        List<String> lines = new ArrayList<>(List.of("After these steps no page is left:"));
        int omitted = Math.max(0, steps.size() - STEPS_SHOWN);
        if (omitted > 0) {
            lines.add("    ... " + Phrases.count(omitted, "step"));
        }
        for (int i = omitted; i < steps.size(); i++) {
            lines.add(String.format(Locale.ROOT, "    %-3d %s", i + 1, OpText.brief(steps.get(i))));
        }
        lines.add("But these fields are not known to be as at boot:");
        List<String> changes = leftovers(run.failure());
        changes.forEach(change -> lines.add("    " + change));
        List<String> changed = fieldsWithLeftovers.stream()
                .filter(field -> changes.stream().anyMatch(change -> isAbout(change, field)))
                .toList();
        LastWrites.find(probed, bounds, steps, changed)
                .forEach((field, place) -> lines.add(field + " was last written " + place + "."));
        return lines;
    }

    private static boolean isAbout(String change, String field) {
        return change.matches("(?s)" + Pattern.quote(field) + "[:.\\[{].*");
    }

    String stepFile() {
        return Transcript.settingsOf(bounds) + String.join("\n", Transcript.linesOf(run, /* from= */ 0)) + "\n";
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
