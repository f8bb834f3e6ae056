package dev.pagetwin.checker.litmus.run;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Enumerates the runs of a case. A run repeats the decisions of an earlier one up to a point, and takes another option
 * there.
 */
final class Decisions {
    /** A run that takes an option at its n-th decision, and the first option at each later one. */
    private record Branch(@Nullable Branch parent, int decision, int option, int preemptions, long serial) {}

    private static final Branch ROOT = new Branch(null, -1, 0, 0, 0);

    private final Queue<Branch> open =
            new PriorityQueue<>(Comparator.comparingInt(Branch::preemptions).thenComparingLong(Branch::serial));
    private final Map<Integer, Integer> repeated = new HashMap<>();
    private Branch current = ROOT;
    private int nextDecision;
    private long branches;
    private final Set<Object> states = new HashSet<>();
    private boolean branchesOut;

    Decisions() {
        open.add(ROOT);
    }

    /** Returns false if every run has been made. */
    boolean startNextRun() {
        if (open.isEmpty()) {
            return false;
        }
        current = open.remove();
        nextDecision = 0;
        branchesOut = true;
        repeated.clear();
        for (Branch branch = current; branch != null; branch = branch.parent()) {
            repeated.put(branch.decision(), branch.option());
        }
        return true;
    }

    /** Chooses one of some options, counted from 0. Each from {@code firstPreempting} on preempts a thread. */
    int choose(int options, int firstPreempting) {
        int decision = nextDecision++;
        for (int option = 1; branchesOut && decision > current.decision() && option < options; option++) {
            int preemptions = current.preemptions() + (option < firstPreempting ? 0 : 1);
            open.add(new Branch(current, decision, option, preemptions, ++branches));
        }
        return repeated.getOrDefault(decision, 0);
    }

    /**
     * Notes a state that decides all that follows in a run. Returns whether an earlier run has come to it by other
     * decisions, and so has the same continuations.
     */
    boolean revisits(Object state) {
        return !states.add(state) && nextDecision > current.decision();
    }

    /** Lets the current run take the first option from now on, and makes no runs for the others. */
    void stopBranching() {
        branchesOut = false;
    }

    /** Says which runs have not been made; null if there are none. */
    @Nullable
    String leftOut() {
        Branch next = open.peek();
        if (next == null) {
            return null;
        }
        String runs = next.preemptions() == 0
                ? "some runs"
                : "some interleavings with " + next.preemptions() + " or more preemptions";
        return "the model left out " + runs + ", as there are too many; use fewer pages";
    }
}
