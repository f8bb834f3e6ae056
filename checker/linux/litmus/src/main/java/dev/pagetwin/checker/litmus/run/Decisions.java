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
 * Enumerates all runs by replaying decisions, as a stateless model checker does. A run takes option 0 and queues each
 * other option as a {@link Branch}. Branches with fewer preemptions run first.
 */
final class Decisions {
    /**
     * A run that repeats its parent's decisions up to {@code decision}, takes {@code option} there, and then option 0.
     */
    private record Branch(@Nullable Branch parent, int decision, int option, int preemptions, long serial) {}

    private static final Branch ROOT =
            new Branch(/* parent= */ null, /* decision= */ -1, /* option= */ 0, /* preemptions= */ 0, /* serial= */ 0);

    private final Queue<Branch> pending =
            new PriorityQueue<>(Comparator.comparingInt(Branch::preemptions).thenComparingLong(Branch::serial));

    /** Keyed by the index of the decision. At all others, the run takes option 0. */
    private final Map<Integer, Integer> replayedOptions = new HashMap<>();

    private Branch current = ROOT;

    private int nextDecision;

    private long branchCount;

    private final Set<Object> recordedStates = new HashSet<>();

    private boolean queuesAlternatives;

    Decisions() {
        pending.add(ROOT);
    }

    boolean hasNextRun() {
        return !pending.isEmpty();
    }

    void startNextRun() {
        current = pending.remove();
        nextDecision = 0;
        queuesAlternatives = true;
        replayedOptions.clear();
        for (Branch branch = current; branch != null; branch = branch.parent()) {
            replayedOptions.put(branch.decision(), branch.option());
        }
    }

    /** Returns the option to take, from 0. The options from {@code firstPreempting} on preempt a thread. */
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

    int chooseWithoutPreemption(int options) {
        return choose(options, /* firstPreempting= */ options);
    }

    /**
     * Whether an earlier run has reached {@code state} by other decisions, and so has queued all continuations. The
     * state must have everything on which the rest of the run depends.
     */
    boolean recordAndCheckIfSeen(Object state) {
        boolean wasSeenBefore = !recordedStates.add(state);
        // While a run replays its parent's decisions, it only sees the parent's states again.
        boolean isPastReplay = nextDecision > current.decision();
        return wasSeenBefore && isPastReplay;
    }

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
