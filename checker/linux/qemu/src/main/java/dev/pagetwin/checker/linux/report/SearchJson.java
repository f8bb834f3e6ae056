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
 * The part of the JSON report that describes a search for kernel bugs. The component names of this record and of its
 * nested records are the JSON keys.
 *
 * @param states the number of states of memory in which the search has made system calls
 * @param transitions the number of transitions; a transition is one call made in one state
 * @param ranPatch the number of transitions that have run code that the patch changes
 * @param compared the number of transitions that were compared in full with the unpatched kernel
 * @param behaviourChanges the differences from the unpatched kernel; null if there is no such kernel, or if the search
 *     was cut short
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

    /**
     * The totals of one kind of test, such as races or random programs.
     *
     * @param run the number of tests that have run
     * @param possible how many tests there are in all, or 0 if that is unknown
     * @param steps the cost of the tests that have run; one step is the work of an average call
     */
    record StrategyJson(String name, long run, long possible, long steps) {
        static StrategyJson of(StrategyTotals row) {
            return new StrategyJson(row.strategy().toString(), row.testsRun(), row.possible(), row.cost());
        }
    }

    /**
     * A difference from the unpatched kernel that the specification allows.
     *
     * @param signature identifies the change across runs
     * @param category the category of {@code observable}
     * @param observable what a process sees differently, such as a return value or a counter
     * @param now its value with the patch
     * @param was its value without the patch
     * @param also further observables that differ
     * @param transitions the number of transitions that show the change
     * @param ranPatch whether any of them has run changed code
     * @param patch the patch of the series that causes the change
     * @param counterexample the name of the file that replays the change
     * @param program the calls of an example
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
