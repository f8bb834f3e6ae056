package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;

/** A run of a litmus test in which a design diverges from the specification. */
public record DesignFailure(Litmus test, Litmus.Case testCase, CaseResult.FailedRun run) {
    /**
     * A short reason by which failures are grouped: the promises that the run breaks, or else the kind of failure and
     * the first field that differs, with its indexes replaced by {@code n}.
     */
    static String reasonOf(CaseResult.FailedRun run) {
        Divergence divergence = run.divergence();
        if (!divergence.broken().isEmpty() || divergence.differences().isEmpty()) {
            return divergence.brief();
        }
        return divergence.brief() + " in "
                + divergence.differences().get(0).place().withoutNumbers();
    }

    public String origin() {
        String values = test.describe(List.of(testCase));
        return "found by " + Output.oneLine(test.name()) + (values.isEmpty() ? "" : " for " + values);
    }

    /** @throws ReferenceBug if the reference implementation fails the same steps */
    public Counterexample shrunk(Design design, Compare compare, Stop stop) {
        Preset preset = Preset.withAllOperations(test.fileName(), test.name(), run.bounds());

        return new RandomFailureShrinker(0, stop)
                .shrinkWithSameOperationKinds(
                        design, compare, new RandomSearch.FailingRun(preset, run.ops(), run.divergence()))
                .withSource("a litmus test");
    }
}
