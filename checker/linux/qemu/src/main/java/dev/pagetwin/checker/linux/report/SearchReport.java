package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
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
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds to the summary of a run the notes on what a search has tested and what it has left out. It also words the
 * behaviour changes, and makes the search's part of the JSON report.
 *
 * <p>The terms come from the search. A <em>start state</em> is a folio in a given condition, described by values
 * such as {@code folio=pmd}. A <em>transition</em> is one call made in one state, usually followed by a
 * <em>read-back</em> that checks the data and tags. A <em>path</em> is one way through the changed code. A
 * <em>behaviour change</em> is a difference from the <em>base</em>, the kernel without the patch, that the
 * specification allows. To see whether a difference does harm later, the search <em>follows</em> it with
 * <em>chains</em> of further calls.
 *
 * <p>A <em>strategy</em> is one kind of test, such as races or random programs. The <em>directed</em> strategy makes
 * the transitions. Work is counted in <em>steps</em>, each a fixed number of guest instructions. A failure is
 * <em>known</em> if the base or a list of known bugs has it too. A failure is <em>private</em> if it may be a security
 * bug, and then no report may name its calls.
 * @param corpus the transitions that the search has made, and the totals of its coverage and counters
 * @param rows for each strategy, how many tests it has run and at what cost
 * @param starts the start states that the search was given
 * @param depth for {@code linux explore}, which tries every sequence of calls, the length of these sequences; 0 for
 *     {@code linux check}, which searches within a budget
 * @param comparison the confirmed differences from the base; null if a failure or an interrupt has ended the search
 * @param allKnown whether every failure of the search is known
 * @param ofBase the failures that only the base has shown
 */
public record SearchReport(
        Corpus corpus,
        List<Row> rows,
        List<StartState> starts,
        int depth,
        @Nullable Comparison comparison,
        boolean allKnown,
        List<Finding> ofBase) {
    /**
     * A behaviour change that the report shows.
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
        describeChains(summary);
        describeValues(summary, transitions);
        describeCounts(summary);

        // Stays null if nothing was compared with a base. The JSON report then omits the key.
        List<ReportedChange> behaviourChanges = null;
        Comparison confirmedDifferences = comparison;
        if (confirmedDifferences == null) {
            summary.line(Topic.LEFT_OUT, "the rest, after a failure or an interrupt");
        } else if (corpus.kernels().hasBase()) {
            behaviourChanges = changes;
            int timingDependent = confirmedDifferences.noisyTransitions();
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

        Supplier<Record> json = json(transitions, stateCount, behaviourChanges);
        // The data for the HTML report's tables of states and calls. Redaction keeps transitions that may show a
        // security bug of the base out of these tables.
        Supplier<Record> matrix = () -> Matrix.of(
                Redaction.transitions(transitions, ofBase),
                confirmedDifferences == null ? List.of() : confirmedDifferences.changes());
        summary.addSearch(
                new KernelReport.Searched(extent(), json, matrix),
                corpus.total().statistics());
    }

    /** Returns a supplier of the search's part of the JSON report. It runs late, when the culprits are known. */
    private Supplier<Record> json(
            List<Transition> transitions, long stateCount, @Nullable List<ReportedChange> changes) {
        return () -> new Document(
                rows.stream().map(StrategyJson::of).toList(),
                stateCount,
                transitions.size(),
                transitions.stream().filter(Transition::ranPatch).count(),
                count(transitions, Result.COMPARED),
                changes == null ? null : changes.stream().map(ChangeJson::of).toList());
    }

    /** Says how many tests each strategy has run, such as {@code 900 transitions, 80 schedules}. */
    private String extent() {
        return rows.stream()
                .filter(row -> row.run() > 0)
                .map(row -> Phrases.count(row.run(), row.strategy().unit()))
                .collect(Collectors.joining(", "));
    }

    /** Adds the table of how many tests each strategy has run, of how many possible, and at what cost. */
    private void describeStrategies(KernelSummary summary) {
        String format = "%-15s %9s %-17s%14s %9s";
        summary.line(Topic.TESTED, format.formatted("strategy", "run", "", "possible", "steps"));
        for (Row row : rows) {
            // row.possible() is an estimate, or 0 if there is no bound. A finished explore has made every possible
            // transition, so the number that it has run is the exact number.
            long possible = isExhaustive() && row.strategy() == Strategy.DIRECTED ? row.run() : row.possible();
            summary.line(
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
        summary.line(
                Topic.TESTED,
                Phrases.count(stateCount, "state")
                        + " from " + Phrases.count(usedStarts.size(), "start state")
                        + (isExhaustive() ? "; every call, to depth " + depth : "")
                        + (hasRun(Strategy.RACES) ? "; raced in " + Phrases.count(corpus.racedStateCount(), "state") : ""));
        // The start states are called covering, since together they contain every valid pair of values.
        noteLeftOut(
                summary,
                starts.stream().filter(start -> !usedStarts.contains(start)).count(),
                "covering start states, of " + starts.size());
        if (corpus.kernels().hasChangedCode()) {
            describePatchTransitions(
                    summary, transitions.stream().filter(Transition::ranPatch).toList());
        }
        if (depth > 0) {
            // explore never tries races. In a sequence, only the last call can be any call. The calls before it are
            // limited to calls that build a state.
            summary.line(
                    Topic.LEFT_OUT,
                    "races" + (depth > 1 ? "; before the last call, all but those that build states" : ""));
        }
        noteLeftOut(
                summary, count(transitions, Result.MISSED_PATCH), "read-backs after calls that did not run the patch");
        noteLeftOut(summary, count(transitions, Result.ABANDONED), "transitions that ended early");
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
        summary.line(
                Topic.TESTED,
                Phrases.count(patchTransitions.size(), "transition") + " ran the patch, on "
                        + Phrases.count(paths, "path") + "; " + withCommas(count(patchTransitions, Result.COMPARED))
                        + " compared in full");
        noteLeftOut(summary, paths - comparedPaths, "paths that were not compared with the base");

        // This set has two elements for a branch that went both ways, and one for any other branch. So its size minus
        // the number of branches is the number that went both ways.
        Set<Trace.Branch> outcomes = corpus.total().branches();
        long branches =
                outcomes.stream().map(Trace.Branch::instruction).distinct().count();
        if (branches > 0) {
            summary.detail(
                    Topic.SEARCHED,
                    "changed branches that ran: " + branches + "; both ways: " + (outcomes.size() - branches));
        }
    }

    /** Says how far the search has followed the states that differ from the base. */
    private void describeChains(KernelSummary summary) {
        DifferingStates differingStates = corpus.differingStates();
        if (differingStates.chainCount() > 0) {
            summary.line(
                    Topic.FOLLOWED,
                    Phrases.count(differingStates.followed(), "state") + " that seemed to differ from the base, by "
                            + chains(differingStates.chainCount(), differingStates.longestChain()));
        }
    }

    private static String chains(long count, int calls) {
        return Phrases.count(count, "chain") + " of up to " + Phrases.count(calls, "more call") + " and a read-back";
    }

    /** Counts the transitions that a failure has ended. */
    private void describeFailures(KernelSummary summary, List<Transition> transitions) {
        long withheld = count(transitions, Result.FAILED_PRIVATELY);
        long failed = withheld + count(transitions, Result.FAILED);
        if (failed > 0) {
            // The note reads, for example, "bugs of the base ended 3 transitions".
            String knownBugs = corpus.kernels().hasBase() ? "bugs of the base" : "known bugs";
            String whose = allKnown ? knownBugs : "the failures above";
            summary.background(
                    allKnown ? Topic.KNOWN : Topic.FAILED, whose + " ended " + Phrases.count(failed, "transition"));
        }
        noteLeftOut(summary, withheld, "failed transitions in the HTML report, since they may show a security bug");
    }

    private boolean hasRun(Strategy strategy) {
        return rows.stream().anyMatch(row -> row.strategy() == strategy);
    }

    /** The number of different paths through the patch that these transitions took. */
    private static long countPaths(Stream<Transition> patchTransitions) {
        return patchTransitions
                .map(transition -> transition.reach().path())
                .distinct()
                .count();
    }

    /**
     * Names the values of start states that were not tested. A value is <em>unreached</em> if the budget has ended
     * before the search tried it. A value is <em>unconfirmed</em> if the search tried to build it, but the kernel's
     * pages never showed it. That happens, for example, if the kernel does not grant a THP.
     */
    private void describeValues(KernelSummary summary, List<Transition> transitions) {
        Set<Dimension.Value> unreached =
                starts.stream().flatMap(start -> start.values().stream()).collect(Collectors.toSet());
        Set<Dimension.Value> unconfirmed = new HashSet<>();
        Set<Dimension.Value> confirmed = new HashSet<>();
        for (Transition transition : transitions) {
            StartState start = transition.from().start();
            start.values().forEach(unreached::remove);
            // The transition has made no call beyond building its start state, and has observed the pages.
            boolean observesStartState =
                    transition.after().moveCount() == 0 && !transition.pages().isEmpty();
            if (observesStartState) {
                // Each value that this start state puts to the test is unconfirmed, unless the observed pages show the
                // value here or in another transition. start.tests() skips a value that the pages cannot show in this
                // start state.
                start.values().stream().filter(start::countsAsTestOf).forEach(unconfirmed::add);
                start.confirmedBy(transition.pages()).stream()
                        .filter(start::countsAsTestOf)
                        .forEach(confirmed::add);
            }
        }
        unconfirmed.removeAll(confirmed);
        if (!unreached.isEmpty() && isFinished() && !transitions.isEmpty()) {
            summary.background(
                    Topic.SKIPPED,
                    Phrases.count(unreached.size(), "value") + " of start states: not reached within the budget");
            summary.detail(Topic.LEFT_OUT, names(unreached));
        }
        if (!unconfirmed.isEmpty()) {
            summary.detail(
                    Topic.SKIPPED, names(unconfirmed) + ": did not arise in the start states that were observed");
        }
    }

    /** Lists values in their standard order, separated by commas. */
    private static String names(Set<Dimension.Value> values) {
        return Dimension.VALUES.stream()
                .filter(values::contains)
                .map(Object::toString)
                .collect(Collectors.joining(", "));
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
                        summary.detail(Topic.SEARCHED, counter.label() + ": " + withCommas(counts.get(counter))));
        boolean couldRaceOnTwoCpus =
                hasRun(Strategy.RACES) && corpus.kernels().features().has(Feature.TWO_CPUS);
        if (depth == 0 && isFinished() && couldRaceOnTwoCpus && counts.get(Counter.ON_TWO_CPUS) == 0) {
            summary.background(Topic.SKIPPED, Feature.TWO_CPUS + ": not reached within the budget");
        }
    }

    /** A behaviour change in one line. */
    public static String headline(Change change) {
        return describeState(change.state()) + ", " + change.difference() + "; "
                + Phrases.count(change.transitions().size(), "transition");
    }

    /** Describes a state, such as {@code after mlock, mremap in state folio=pmd}. */
    private static String describeState(State state) {
        String calls = state.moves().stream().map(move -> move.type().text()).collect(Collectors.joining(", "));
        return (calls.isEmpty() ? "" : "after " + calls + " ") + "in state " + state.start();
    }

    /**
     * Returns the lines that explain a behaviour change: the program that shows the change, the further observables
     * (things that a program can see) that differ, and how far the search has followed the change.
     */
    public static List<String> details(Change change, List<Transition> transitions) {
        List<String> lines = new ArrayList<>(
                change.program().toString().lines().map(line -> "    " + line).toList());
        if (!change.otherObservableNames().isEmpty()) {
            lines.addAll(Wrap.words("  also: ", String.join(", ", change.otherObservableNames())));
        }
        lines.add("  " + describeFollowUp(change, transitions));
        return lines;
    }

    /** Says how many further calls the search has made after a behaviour change, and whether all of them passed. */
    private static String describeFollowUp(Change change, List<Transition> transitions) {
        Set<State> statesWithChange =
                change.transitions().stream().map(Transition::after).collect(Collectors.toSet());
        // The transitions that continue from one of these states, and whose effect the search has checked (judged).
        List<Transition> later = transitions.stream()
                .filter(transition -> transition.wasEffectChecked() && callsSince(statesWithChange, transition.after()) > 0)
                .toList();
        if (later.isEmpty()) {
            return "not followed by further calls";
        }
        int longest = later.stream()
                .mapToInt(transition -> callsSince(statesWithChange, transition.after()))
                .max()
                .orElseThrow();
        // If a later call has failed, the text omits "without harm", but does not mention the failure. That failure may
        // be a bug of the base, or may be private.
        String harm = later.stream().anyMatch(Transition::failed) ? "" : " without harm";
        return "followed" + harm + " by " + chains(later.size(), longest);
    }

    /**
     * If the calls that lead to {@code state} pass through one of the {@code earlier} states, returns the number of
     * calls after the first such state. Otherwise returns 0. A state's {@code depth()} is its number of calls, and
     * {@code at(n)} is the state after the first n calls.
     */
    private static int callsSince(Set<State> earlier, State state) {
        for (int depth = 0; depth < state.moveCount(); depth++) {
            if (earlier.contains(state.afterFirstMoves(depth))) {
                return state.moveCount() - depth;
            }
        }
        return 0;
    }

    /** Notes in the complete report how many things of a category were not tested, if any. */
    private static void noteLeftOut(KernelSummary summary, long count, String category) {
        if (count > 0) {
            summary.detail(Topic.LEFT_OUT, category + ": " + withCommas(count));
        }
    }

    private static long count(List<Transition> transitions, Result result) {
        return transitions.stream()
                .filter(transition -> transition.result() == result)
                .count();
    }

    private static String withCommas(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    /** The search's part of the JSON report. In this record and the next two, the component names are the JSON keys. */
    private record Document(
            List<StrategyJson> strategies,
            long states,
            int transitions,
            long ranPatch,
            long compared,
            @Json.OmitNull @Nullable List<ChangeJson> behaviourChanges) {}

    private record StrategyJson(String name, long run, long possible, long steps) {
        static StrategyJson of(Row row) {
            return new StrategyJson(row.strategy().toString(), row.run(), row.possible(), row.cost());
        }
    }

    /**
     * A behaviour change. The observable has the value {@code now} with the patch and {@code was} on the base.
     * {@code also} names further observables that differ, and {@code patch} names the culprit.
     */
    private record ChangeJson(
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
                    Output.lower(difference.observable().category()),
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

    /** Whether the search has run to its end, and was not cut short by a failure or an interrupt. */
    private boolean isFinished() {
        return comparison != null;
    }

    /** Whether this is a finished {@code explore}, which has made every call up to its depth. */
    private boolean isExhaustive() {
        return depth > 0 && isFinished();
    }
}
