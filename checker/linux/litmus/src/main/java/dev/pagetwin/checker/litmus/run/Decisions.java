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
 * Enumerates all ways to run a test program by replaying decisions, as a stateless model checker does.
 *
 * <p>A run calls {@link #choose} wherever it has several options, such as which thread goes next. The first run always
 * takes option 0. Each option that it does not take is queued as a {@link Branch}, for a later run. That run repeats
 * the decisions before the branch, and takes the branch's option. From there on it again takes option 0, and queues the
 * other options. Branches with fewer preemptions run first.
 *
 * <p>For example, with two decisions of two options each, the runs take the options 0 0, 1 0, 0 1 and 1 1.
 */
final class Decisions {
    /**
     * A run that is still to be made. It repeats its parent's decisions up to one point, and takes a different option
     * there. At each later decision it takes option 0.
     *
     * @param parent the branch of the run that has queued this one; null for the first run
     * @param decision the index of the decision at which this run differs from its parent
     * @param preemptions how many of the options that this run takes preempt a thread
     * @param serial the order in which the branches were queued
     */
    private record Branch(@Nullable Branch parent, int decision, int option, int preemptions, long serial) {}

    private static final Branch ROOT =
            new Branch(/* parent= */ null, /* decision= */ -1, /* option= */ 0, /* preemptions= */ 0, /* serial= */ 0);

    private final Queue<Branch> pending =
            new PriorityQueue<>(Comparator.comparingInt(Branch::preemptions).thenComparingLong(Branch::serial));

    /**
     * The options that the current run has to take, by the index of the decision. At all other decisions it takes
     * option 0.
     */
    private final Map<Integer, Integer> replayedOptions = new HashMap<>();

    private Branch current = ROOT;

    /** The index of the current run's next decision. */
    private int nextDecision;

    private long branchCount;

    /** The states that were passed to {@link #recordAndCheckIfSeen}. */
    private final Set<Object> recordedStates = new HashSet<>();

    /** False from {@link #stopBranching} until the next run begins. */
    private boolean queuesAlternatives;

    Decisions() {
        pending.add(ROOT);
    }

    /** Whether a run is still to be made. */
    boolean hasNextRun() {
        return !pending.isEmpty();
    }

    /** Begins the next queued run. There must be one. */
    void startNextRun() {
        current = pending.remove();
        nextDecision = 0;
        queuesAlternatives = true;
        replayedOptions.clear();
        for (Branch branch = current; branch != null; branch = branch.parent()) {
            replayedOptions.put(branch.decision(), branch.option());
        }
    }

    /**
     * Makes the run's next decision, and returns the option to take, from 0.
     *
     * @param firstPreempting the number of the first option that preempts a thread; all higher options do so too
     */
    int choose(int options, int firstPreempting) {
        int decision = nextDecision++;
        // The alternatives of a decision that is only being replayed were queued by an earlier run.
        boolean isNewDecision = decision > current.decision();
        if (queuesAlternatives && isNewDecision) {
            for (int option = 1; option < options; option++) {
                int preemptions = current.preemptions() + (option < firstPreempting ? 0 : 1);
                pending.add(new Branch(current, decision, option, preemptions, ++branchCount));
            }
        }
        return replayedOptions.getOrDefault(decision, 0);
    }

    /** Makes a decision among options of which none preempts a thread. */
    int chooseWithoutPreemption(int options) {
        return choose(options, /* firstPreempting= */ options);
    }

    /**
     * Records a state, and returns whether an earlier run has reached the same state by other decisions. If so, that
     * run has queued all continuations already.
     *
     * @param state everything on which the rest of the run depends
     */
    boolean recordAndCheckIfSeen(Object state) {
        boolean wasSeenBefore = !recordedStates.add(state);
        // While a run still replays its parent's decisions, it only sees the parent's states again. Those do not count.
        boolean isPastReplay = nextDecision > current.decision();
        return wasSeenBefore && isPastReplay;
    }

    /** Lets the current run take the first option from now on, and queues no runs for the other options. */
    void stopBranching() {
        queuesAlternatives = false;
    }

    /** Says which runs have not been made; null if there are none. */
    @Nullable
    String describeRunsLeftOut() {
        Branch next = pending.peek();
        if (next == null) {
            return null;
        }
        String runs = next.preemptions() == 0
                ? "some runs"
                : "some interleavings with " + next.preemptions() + " or more preemptions";
        return "the model left out " + runs + ", as there are too many; use fewer pages";
    }
}
