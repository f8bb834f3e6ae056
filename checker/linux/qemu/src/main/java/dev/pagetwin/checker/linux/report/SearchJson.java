package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.report.SearchReport.ReportedChange;
import dev.pagetwin.checker.linux.search.Scheduler.Row;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.triage.compare.Change;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The search's part of the JSON report. The component names of this record and of its nested records are the keys.
 *
 * @param ranPatch the number of transitions that have run changed code
 * @param compared the number of transitions that were compared in full with the kernel without the patch
 * @param behaviourChanges null if nothing was compared
 */
record SearchJson(
        List<StrategyJson> strategies,
        long states,
        int transitions,
        long ranPatch,
        long compared,
        @Json.OmitNull @Nullable List<ChangeJson> behaviourChanges) {
    static SearchJson of(
            List<Row> rows, List<Transition> transitions, long stateCount, @Nullable List<ReportedChange> changes) {
        return new SearchJson(
                rows.stream().map(StrategyJson::of).toList(),
                stateCount,
                transitions.size(),
                transitions.stream().filter(Transition::ranPatch).count(),
                TransitionNotes.countWithResult(transitions, Result.COMPARED),
                changes == null ? null : changes.stream().map(ChangeJson::of).toList());
    }

    record StrategyJson(String name, long run, long possible, long steps) {
        static StrategyJson of(Row row) {
            return new StrategyJson(row.strategy().toString(), row.run(), row.possible(), row.cost());
        }
    }

    /**
     * A behaviour change. The observable has the value {@code now} with the patch and {@code was} on the base.
     * {@code also} names further observables that differ, and {@code patch} names the culprit.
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
