package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.Scheduler.Row;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds to the summary of a run the notes on what a search has tested and what it has left out, and the search's data
 * for the JSON and HTML reports.
 *
 * <p>The search builds <em>start states</em>: folios in a given condition, such as {@code folio=pmd}. From there it
 * makes <em>transitions</em>: one call in one state, usually followed by a read-back of the data and tags. It compares
 * them with the <em>base</em>, the kernel without the patch.
 *
 * @param corpus the transitions that the search has made, and the totals of its coverage and counters
 * @param strategyRows for each strategy, such as races or random programs, how many tests it has run and at what cost
 * @param starts the start states that the search was given
 * @param exploreDepth for {@code linux explore}, which tries every sequence of calls, the length of these sequences; 0
 *     for {@code linux check}, which searches within a budget
 * @param comparison the confirmed differences from the base; null if a failure or an interrupt has ended the search
 * @param areAllFailuresKnown whether the base or a list of known bugs has every failure of the search
 * @param failuresOfBase the failures that only the base has shown
 */
public record SearchReport(
        Corpus corpus,
        List<Row> strategyRows,
        List<StartState> starts,
        int exploreDepth,
        @Nullable Comparison comparison,
        boolean areAllFailuresKnown,
        List<Finding> failuresOfBase) {
    /**
     * A behaviour change, that is a difference from the base that the specification allows, which the report shows.
     *
     * @param culprit names the patch of the series that causes the change. The name is supplied late, since the
     *     series is bisected only after the verdict
     * @param file the counterexample file, from which the change can be replayed
     */
    public record ReportedChange(Change change, Supplier<String> culprit, Path file) {}

    /** Adds the notes on the search to the summary of a run. */
    public void addTo(KernelSummary summary, List<ReportedChange> changes) {
        List<Transition> transitions = corpus.transitions();
        long stateCount = transitions.stream().map(Transition::from).distinct().count();

        describeStrategies(summary);
        describeTransitions(summary, transitions, stateCount);
        describeFollowUps(summary);
        if (isFinished()) {
            StartValueNotes.addUnreached(summary, starts, transitions);
        }
        StartValueNotes.addUnconfirmed(summary, transitions);
        describeCounts(summary);
        describeComparison(summary, transitions);

        Comparison confirmedDifferences = comparison;
        boolean wasCompared = confirmedDifferences != null && corpus.kernels().hasBase();
        List<ReportedChange> changesOrNull = wasCompared ? changes : null;
        // The JSON is made late, when the patch that causes each change is known.
        Supplier<Record> json = () -> SearchJson.of(strategyRows, transitions, stateCount, changesOrNull);
        // The data for the HTML report's tables of states and calls. Redaction keeps transitions that may show a
        // security bug of the base out of these tables.
        Supplier<Record> matrix = () -> Matrix.of(
                Redaction.publishableTransitions(transitions, failuresOfBase),
                confirmedDifferences == null ? List.of() : confirmedDifferences.changes());
        summary.addSearch(
                new KernelReport.SearchDescription(extent(), json, matrix),
                corpus.total().statistics());
    }

    /** Says how many tests each strategy has run, such as {@code 900 transitions, 80 schedules}. */
    private String extent() {
        return strategyRows.stream()
                .filter(row -> row.run() > 0)
                .map(row -> Phrases.count(row.run(), row.strategy().unit()))
                .collect(Collectors.joining(", "));
    }

    /** Adds the table of how many tests each strategy has run, of how many possible, and at what cost. */
    private void describeStrategies(KernelSummary summary) {
        String format = "%-15s %9s %-17s%14s %9s";
        summary.note(Topic.TESTED, format.formatted("strategy", "run", "", "possible", "steps"));
        for (Row row : strategyRows) {
            // The number of possible tests is an estimate, or 0 if there is no bound. Only a finished explore knows the
            // exact number, since it has run every directed test (transition).
            long possible = isExhaustive() && row.strategy() == Strategy.DIRECTED ? row.run() : row.possible();
            summary.note(
                    Topic.TESTED,
                    format.formatted(
                            row.strategy(),
                            withCommas(row.run()),
                            row.strategy().unit() + "s",
                            possible == 0 ? "-" : withCommas(possible),
                            withCommas(row.cost())));
            row.leftOut().forEach((category, count) -> noteLeftOut(summary, count, category));
        }
    }

    /** Notes how many states and transitions were tested, and how many were left out or tested only in part. */
    private void describeTransitions(KernelSummary summary, List<Transition> transitions, long stateCount) {
        Set<StartState> usedStarts = transitions.stream()
                .map(transition -> transition.from().start())
                .collect(Collectors.toSet());
        summary.note(
                Topic.TESTED,
                Phrases.count(stateCount, "state")
                        + " from " + Phrases.count(usedStarts.size(), "start state")
                        + (isExhaustive() ? "; every call, to depth " + exploreDepth : "")
                        + (hasRun(Strategy.RACES) ? "; raced in " + Phrases.count(corpus.racedStateCount(), "state") : ""));
        // The note calls the start states covering, since together they contain every valid pair of values.
        noteLeftOut(
                summary,
                starts.stream().filter(start -> !usedStarts.contains(start)).count(),
                "covering start states, of " + starts.size());
        if (corpus.kernels().hasChangedCode()) {
            describePatchTransitions(
                    summary, transitions.stream().filter(Transition::ranPatch).toList());
        }
        if (isExplore()) {
            // explore never tries races. In a sequence, only the last call can be any call. The calls before it are
            // limited to calls that build a state.
            summary.note(
                    Topic.LEFT_OUT,
                    "races" + (exploreDepth > 1 ? "; before the last call, all but those that build states" : ""));
        }
        noteLeftOut(
                summary, countWithResult(transitions, Result.MISSED_PATCH), "read-backs after calls that did not run the patch");
        noteLeftOut(summary, countWithResult(transitions, Result.ABANDONED), "transitions that ended early");
        // In an UNCHECKED program, the specification does not define what the calls read.
        noteLeftOut(
                summary,
                transitions.stream()
                        .filter(transition -> transition.program().uses(Arg.UNCHECKED))
                        .count(),
                "transitions whose reads only the base can judge");
        describeFailures(summary, transitions);
    }

    /**
     * Notes how many transitions ran the patch, and how many changed branches ran. A transition is "compared in full"
     * if it has run on both kernels, and everything observable was compared.
     */
    private void describePatchTransitions(KernelSummary summary, List<Transition> patchTransitions) {
        long paths = countPaths(patchTransitions.stream());
        long comparedPaths =
                countPaths(patchTransitions.stream().filter(transition -> transition.result() == Result.COMPARED));
        summary.note(
                Topic.TESTED,
                Phrases.count(patchTransitions.size(), "transition") + " ran the patch, on "
                        + Phrases.count(paths, "path") + "; " + withCommas(countWithResult(patchTransitions, Result.COMPARED))
                        + " compared in full");
        noteLeftOut(summary, paths - comparedPaths, "paths that were not compared with the base");

        // This set has two elements for a branch that went both ways, and one for any other branch. So its size minus
        // the number of branches is the number that went both ways.
        Set<Trace.Branch> outcomes = corpus.total().branches();
        long branches =
                outcomes.stream().map(Trace.Branch::instruction).distinct().count();
        if (branches > 0) {
            summary.detailNote(
                    Topic.SEARCHED,
                    "changed branches that ran: " + branches + "; both ways: " + (outcomes.size() - branches));
        }
    }

    /** Says how many further calls the search has made in the states that differ from the base. */
    private void describeFollowUps(KernelSummary summary) {
        DifferingStates differingStates = corpus.differingStates();
        if (differingStates.chainCount() > 0) {
            summary.note(
                    Topic.FOLLOWED,
                    Phrases.count(differingStates.followed(), "state") + " that seemed to differ from the base, by "
                            + ChangeText.describeChains(differingStates.chainCount(), differingStates.longestChain()));
        }
    }

    /** Counts the transitions that a failure has ended. */
    private void describeFailures(KernelSummary summary, List<Transition> transitions) {
        long withheld = countWithResult(transitions, Result.FAILED_PRIVATELY);
        long failed = withheld + countWithResult(transitions, Result.FAILED);
        if (failed > 0) {
            // The note reads, for example, "bugs of the base ended 3 transitions".
            String knownBugs = corpus.kernels().hasBase() ? "bugs of the base" : "known bugs";
            String whose = areAllFailuresKnown ? knownBugs : "the failures above";
            summary.backgroundNote(
                    areAllFailuresKnown ? Topic.KNOWN : Topic.FAILED, whose + " ended " + Phrases.count(failed, "transition"));
        }
        noteLeftOut(summary, withheld, "failed transitions in the HTML report, since they may show a security bug");
    }

    private boolean hasRun(Strategy strategy) {
        return strategyRows.stream().anyMatch(row -> row.strategy() == strategy);
    }

    /** The number of different paths through the changed code that these transitions took. */
    private static long countPaths(Stream<Transition> patchTransitions) {
        return patchTransitions
                .map(transition -> transition.reach().path())
                .distinct()
                .count();
    }

    /** Adds some counters to the complete report, and says so if no race ran on two CPUs although it could have. */
    private void describeCounts(KernelSummary summary) {
        Statistics counts = corpus.total().statistics();

        Stream.of(
                        Counter.CHECKED_FOR_LEAKS,
                        Counter.CHECKED_FOR_REGRESSIONS,
                        Counter.CHECKED_FOR_PAGING,
                        Counter.PAGING_BROKEN_ON_BASE,
                        Counter.OVERLAPPED,
                        Counter.PREEMPTED_TWICE,
                        Counter.ON_TWO_CPUS,
                        Counter.IN_FLUSH)
                .forEach(counter ->
                        summary.detailNote(Topic.SEARCHED, counter.label() + ": " + withCommas(counts.get(counter))));
        boolean couldRaceOnTwoCpus =
                hasRun(Strategy.RACES) && corpus.kernels().features().has(Feature.TWO_CPUS);
        if (!isExplore() && isFinished() && couldRaceOnTwoCpus && counts.get(Counter.ON_TWO_CPUS) == 0) {
            summary.backgroundNote(Topic.SKIPPED, Feature.TWO_CPUS + ": not reached within the budget");
        }
    }

    /** Notes the differences from the base that the report does not show as behaviour changes. */
    private void describeComparison(KernelSummary summary, List<Transition> transitions) {
        Comparison confirmedDifferences = comparison;
        if (confirmedDifferences == null) {
            summary.note(Topic.LEFT_OUT, "the rest, after a failure or an interrupt");
        } else if (corpus.kernels().hasBase()) {
            int timingDependent = confirmedDifferences.noisyTransitions();
            // A failure is kept private if it may be a security bug.
            noteLeftOut(
                    summary,
                    corpus.privateDifferenceCount(),
                    "transitions that differ from the base after a failure that is kept private");
            noteLeftOut(
                    summary,
                    transitions.stream().filter(Comparison::needsComparison).count(),
                    "transitions with a difference that was not confirmed");
            noteLeftOut(summary, timingDependent, "transitions whose differences depend on timing or on page frames");
        }
    }

    /** Notes in the complete report how many things of a category were not tested, if any. */
    private static void noteLeftOut(KernelSummary summary, long count, String category) {
        if (count > 0) {
            summary.detailNote(Topic.LEFT_OUT, category + ": " + withCommas(count));
        }
    }

    static long countWithResult(List<Transition> transitions, Result result) {
        return transitions.stream()
                .filter(transition -> transition.result() == result)
                .count();
    }

    private static String withCommas(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    /** Whether the search has run to its end, and was not cut short by a failure or an interrupt. */
    private boolean isFinished() {
        return comparison != null;
    }

    private boolean isExplore() {
        return exploreDepth > 0;
    }

    /** Whether this is a finished {@code explore}, which has made every call up to its depth. */
    private boolean isExhaustive() {
        return isExplore() && isFinished();
    }
}
