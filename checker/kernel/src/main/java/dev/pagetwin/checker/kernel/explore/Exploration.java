package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Finding;
import java.util.BitSet;
import java.util.List;
import java.util.Map;

/**
 * The result of a breadth-first search.
 *
 * @param skippedRoots the reason for each root that the kernel cannot run, by its name
 * @param states how many different ones were seen
 * @param levels from depth 1 on; none if a failure or a stop has ended the search
 * @param transitions shortest first
 * @param ofBase failures of the base that the kernel under test has not shown there; one for each title
 * @param statistics of the whole programs that were run for injected failures and leaks
 * @param coverage the instructions that ran
 * @param unspent what is left of the budget, in average calls
 */
public record Exploration(
        List<Root> roots,
        Map<String, String> skippedRoots,
        int states,
        List<Level> levels,
        List<Transition> transitions,
        Branches branches,
        Change.All behaviour,
        List<CostChange> costs,
        List<Finding> ofBase,
        Statistics statistics,
        BitSet coverage,
        long unspent) {
    /** Among the statistics: the classes of transitions for whose leak check the budget did not suffice. */
    public static final String UNCHECKED = "left out of leak checks";

    /** The same for injected failures. */
    public static final String UNINJECTED = "left out of injection";

    /** The failures that were injected from a saved state, and those that then ran again with the leak checks. */
    public static final String SCREENED = "failures injected from a saved state",
            WHOLE_SCREENED = "such failures checked for leaks";

    /** The schedules that ran again to the exit of their processes, with the leak checks. */
    public static final String WHOLE_RACES = "schedules checked for leaks";

    /** Those that were due the same, and for which the budget did not suffice. */
    public static final String UNCHECKED_RACES = "schedules left out of leak checks";

    /** The calls that had at least {@link #MAX_INJECTIONS} places for a failure. */
    public static final String CAPPED = "calls with more to inject";

    /** The further allocations of a call are mostly a loop over its pages. */
    public static final int MAX_INJECTIONS = 24;

    /** The schedules of races that were found, and those that were tried. */
    public static final String SCHEDULES = "schedules found", TRIED = "schedules tried";

    /** Of those that were tried: with a second preemption, and on two CPUs. */
    public static final String PREEMPTED_TWICE = "schedules with two preemptions",
            ON_TWO_CPUS = "schedules on two CPUs";

    /** The outcomes of races that were looked for on the base, and those for which that search was cut short. */
    public static final String OUTCOMES = "outcomes compared", UNDECIDED = "outcomes undecided";

    /** The transitions at depth 1 in {@link Root#special} roots. */
    public static final String IN_SPECIAL_ROOTS = "calls in special roots";

    /** The prefix of the counters of those for each type of rival. */
    public static final String RIVAL = "rival ";

    /** The transitions at depth 2 whose calls were not known to run the patch. */
    public static final String SAMPLED = "sample of other calls";

    /**
     * How far the search got with the calls at one depth.
     *
     * @param states those in which it had calls to make
     * @param finished those in which it made them all
     * @param begun those in which it made only some
     */
    public record Level(int depth, int states, int finished, int begun) {
        public boolean complete() {
            return finished == states;
        }
    }

    /** The conditional branches in changed lines that ran, and those of them that went both ways. */
    public record Branches(int ran, int bothWays) {}

    /** The states in which calls were made, shortest first. One whose own program fails privately is not among them. */
    public List<State> expanded() {
        return transitions.stream()
                .filter(one -> one.result() != Transition.Result.FAILED_PRIVATELY)
                .map(Transition::from)
                .filter(from -> from.depth() >= 0)
                .distinct()
                .toList();
    }

    /** The number of calls after a root in the longest program. */
    public int depth() {
        return transitions.isEmpty()
                ? 0
                : transitions.get(transitions.size() - 1).from().depth() + 1;
    }

    public long count(Transition.Result result) {
        return transitions.stream().filter(one -> one.result() == result).count();
    }

    public long ranPatch() {
        return transitions.stream().filter(Transition::ranPatch).count();
    }
}
