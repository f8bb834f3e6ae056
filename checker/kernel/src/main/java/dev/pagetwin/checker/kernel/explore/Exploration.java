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
 * @param expanded the states in which calls were made, in the order of their discovery
 * @param depth the last level that was completed
 * @param transitions shortest first
 * @param ofBase failures of the base on transitions that the kernel under test passes; one for each title
 * @param statistics of the whole programs that were run for injected failures and leaks
 * @param coverage the instructions that ran
 */
public record Exploration(
        List<Root> roots,
        Map<String, String> skippedRoots,
        int states,
        List<State> expanded,
        int depth,
        List<Transition> transitions,
        Change.All behaviour,
        List<CostChange> costs,
        List<Finding> ofBase,
        Statistics statistics,
        BitSet coverage) {
    public long count(Transition.Result result) {
        return transitions.stream().filter(one -> one.result() == result).count();
    }

    public long ranPatch() {
        return transitions.stream().filter(Transition::ranPatch).count();
    }
}
