package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.report.SearchReport.ReportedChange;
import dev.pagetwin.checker.linux.search.Scheduler.StrategyTotals;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.triage.compare.Change;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The search's part of the JSON report. The names of the components, also in nested records, are the keys.
 *
 * @param compared the transitions that were compared in full with the base
 * @param behaviourChanges null without a base, or if the search was cut short
 */
record SearchJson(
        List<StrategyJson> strategies,
        long states,
        int transitions,
        long ranPatch,
        long compared,
        @Json.OmitNull @Nullable List<ChangeJson> behaviourChanges) {
    static SearchJson of(
            List<StrategyTotals> rows,
            List<Transition> transitions,
            long stateCount,
            @Nullable List<ReportedChange> changes) {
        return new SearchJson(
                rows.stream().map(StrategyJson::of).toList(),
                stateCount,
                transitions.size(),
                transitions.stream().filter(Transition::ranPatch).count(),
                TransitionNotes.countWithResult(transitions, Result.COMPARED),
                changes == null ? null : changes.stream().map(ChangeJson::of).toList());
    }

    /** {@code possible} is 0 if it is unknown. {@code steps} is the cost of the tests that have run. */
    record StrategyJson(String name, long run, long possible, long steps) {
        static StrategyJson of(StrategyTotals row) {
            return new StrategyJson(row.strategy().toString(), row.testsRun(), row.possible(), row.cost());
        }
    }

    /**
     * {@code now} is the value with the patch, {@code was} that without, and {@code also} has further observables that
     * differ.
     */
    record ChangeJson(
            String signature,
            String category,
            String observable,
            String now,
            String was,
            Set<String> also,
            int transitions,
            boolean ranPatch,
            String patch,
            String counterexample,
            List<String> program) {
        static ChangeJson of(ReportedChange reported) {
            Change change = reported.change();
            Behaviour.Difference difference = change.difference();
            return new ChangeJson(
                    change.signature(),
                    Output.lowerCaseName(difference.observable().category()),
                    difference.observable().toString(),
                    difference.now(),
                    difference.was(),
                    change.otherObservableNames(),
                    change.transitions().size(),
                    change.transitions().stream().anyMatch(Transition::ranPatch),
                    reported.culprit().get(),
                    String.valueOf(reported.file().getFileName()),
                    change.program().toString().lines().toList());
        }
    }
}
