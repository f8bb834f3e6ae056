package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ExceptionText;
import dev.pagetwin.checker.model.twin.steps.RemainingWork;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.catalog.Teardown;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the two {@link Liveness} properties for one state: every call in progress can finish, and tearing everything
 * down leaves no memory in use.
 *
 * <p>A <em>call</em> is a system call or page fault, which may take several steps. A machine is <em>idle</em> if no
 * call, folio lock, writeback or swapoff is in progress. The check alternates between two phases:
 *
 * <ol>
 *   <li>Search for a way to an idle machine, using only the {@link Finishing} steps, which continue work in progress.
 *       If there is no way, a call is deadlocked or retries forever.
 *   <li>Take the next step of {@link Teardown}, such as an munmap or an exit. If no step is left, or the previous step
 *       has freed nothing, stop: whatever is still allocated has leaked.
 * </ol>
 *
 * <p>A step is <em>enabled</em> if the specification accepts it in the current state.
 *
 * <p>A problem is returned as a {@link Stall}. The result depends only on the state. Not thread-safe.
 *
 * @param <S> the type of a state: the specification's {@code Machine}, or a snapshot of an implementation
 */
public final class LivenessCheck<S extends Object> {
    /**
     * The most states that one search for an idle machine visits. Without a limit, the search would never end for
     * an implementation that counts its retries, because each retry leads to a new state.
     */
    public static final int MAX_STATES = 5_000;

    /** The size at which {@link #knownGood} is emptied, to bound its memory. */
    private static final int MAX_KNOWN_GOOD = 1 << 16;

    /** Takes a step from any state, on the side that is being checked. */
    private final Stepper<S> stepper;

    /** All steps that could continue some work on a machine of this size, whether or not they are enabled. */
    private final List<Op> finishingSteps;

    /** A cache of the idle states from which teardown is known to succeed. */
    private final Set<S> knownGood = new HashSet<>();

    /** Supplies the steps from the checked state to the step being tried. The report needs them if that step throws. */
    private Supplier<List<Op>> lastAttempt = List::of;

    LivenessCheck(Stepper<S> stepper, Bounds bounds) {
        this.stepper = stepper;
        this.finishingSteps = Finishing.steps(bounds);
    }

    /** The check of the specification alone. */
    public static LivenessCheck<Machine> ofSpecification(Bounds bounds) {
        return new LivenessCheck<>(Stepper.SPECIFICATION, bounds);
    }

    /** A node of the search: a state, with the node and the step from which it was reached. */
    private static final class SearchNode<S extends Object> {
        private final S state;

        /** The same state in the specification's form, which is needed to tell whether a step is enabled. */
        private final Machine machine;

        /** Roughly the number of steps until the machine is idle; 0 if it is idle. */
        private final int workLeft;

        private final @Nullable SearchNode<S> parent;
        private final @Nullable Op stepFromParent;

        /** The index in {@code finishingSteps} of the next step to try from this node. */
        private int stepsTried;

        SearchNode(S state, Machine machine, @Nullable SearchNode<S> parent, @Nullable Op step) {
            this.state = state;
            this.machine = machine;
            this.workLeft = RemainingWork.stepsUntilIdle(machine);
            this.parent = parent;
            this.stepFromParent = step;
        }
    }

    /** The reason why the state fails the check, or null if it passes. */
    public @Nullable Stall findStall(S start) {
        lastAttempt = List::of;
        if (knownGood.contains(start)) {
            return null;
        }
        Machine machine;
        try {
            machine = stepper.machine(start);
        } catch (Throwable e) {
            return exceptionStall(Liveness.CALLS_FINISH, /* afterSteps= */ "", e);
        }
        List<S> idleStates = new ArrayList<>();
        Stall stall = tearDown(new SearchNode<>(start, machine, /* parent= */ null, /* step= */ null), idleStates);
        if (stall == null) {
            // Teardown has succeeded, so it also succeeds from each idle state on the way.
            if (knownGood.size() > MAX_KNOWN_GOOD) {
                knownGood.clear();
            }
            knownGood.addAll(idleStates);
        }
        return stall;
    }

    /**
     * Alternates between finishing all work and taking one step of teardown. Returns the problem, or null.
     *
     * @param idleStates receives the idle states on the way
     */
    private @Nullable Stall tearDown(SearchNode<S> start, List<S> idleStates) {
        SearchNode<S> visit = start;
        long previousDistance = Long.MAX_VALUE;
        try {
            while (true) {
                Set<S> seen = new HashSet<>();
                visit = searchIdleState(visit, seen);
                if (visit.workLeft > 0) {
                    boolean searchedAllStates = seen.size() <= MAX_STATES;
                    return unfinishedStall(visit, searchedAllStates);
                }
                if (knownGood.contains(visit.state)) {
                    return null;
                }
                idleStates.add(visit.state);
                Op next = Teardown.next(visit.machine);
                // The distance measures how much is left to free. If it has not fallen, the last step freed nothing.
                if (next == null || RemainingWork.distanceToEndOfTeardown(visit.machine) >= previousDistance) {
                    return leakStall(visit, next);
                }
                previousDistance = RemainingWork.distanceToEndOfTeardown(visit.machine);
                S after = tryStep(visit, next).state();
                visit = new SearchNode<>(after, stepper.machine(after), visit, next);
            }
        } catch (Throwable e) {
            Liveness broken = visit.workLeft > 0 ? Liveness.CALLS_FINISH : Liveness.TEARDOWN_FREES_ALL;
            return exceptionStall(broken, describeStepsTo(visit), e);
        }
    }

    /**
     * The stall for an exception that the implementation has thrown during the check.
     *
     * @param afterSteps names the steps that the check has taken so far, as in " after munmap, zap"; may be empty
     */
    private Stall exceptionStall(Liveness broken, String afterSteps, Throwable e) {
        String outcome = ExceptionText.ABORTED_BY + ExceptionText.stableText(CaughtExceptions.findRealFailure(e));
        return new Stall(
                broken,
                new Difference("next steps" + afterSteps, /* spec= */ "completed", /* impl= */ outcome),
                /* isProven= */ true,
                lastAttempt.get());
    }

    /**
     * Searches for an idle state, always going on from the state with the least work left. If there is none, returns
     * the state that came closest.
     *
     * @param seen receives the states that the search visits
     */
    private SearchNode<S> searchIdleState(SearchNode<S> start, Set<S> seen) {
        Queue<SearchNode<S>> open = new PriorityQueue<>(Comparator.comparingInt(visit -> visit.workLeft));
        open.add(start);
        seen.add(start.state);
        SearchNode<S> best = start;
        while (best.workLeft > 0 && !open.isEmpty() && seen.size() <= MAX_STATES) {
            // Try one more step from the node with the least work left. A node stays queued until it has no step left.
            SearchNode<S> visit = open.element();
            Op step = nextStep(visit);
            if (step == null) {
                open.remove();
                continue;
            }
            S after = tryStep(visit, step).state();
            if (seen.add(after)) {
                SearchNode<S> next = new SearchNode<>(after, stepper.machine(after), visit, step);
                open.add(next);
                if (next.workLeft < best.workLeft) {
                    best = next;
                }
            }
        }
        return best;
    }

    /** The next enabled finishing step that was not yet tried in this node, or null. */
    private @Nullable Op nextStep(SearchNode<S> visit) {
        while (visit.stepsTried < finishingSteps.size()) {
            Op step = finishingSteps.get(visit.stepsTried++);
            boolean isEnabled = step.guard(visit.machine) == null;
            // Some steps finish work only in certain states. For example, readahead counts only during a swapoff.
            if (isEnabled && Finishing.mayFinishIn(step, visit.machine)) {
                return step;
            }
        }
        return null;
    }

    /**
     * The stall for work that cannot finish. Runs each enabled finishing step once more, to tell the user its
     * result. If all are rejected, that is a deadlock, and otherwise a livelock.
     *
     * @param isProven whether the search has visited all states; false if it has stopped at its limit
     */
    private Stall unfinishedStall(SearchNode<S> visit, boolean isProven) {
        Set<String> attempts = new LinkedHashSet<>();
        boolean anyStepRuns = false;
        // Make nextStep() start again from the first step.
        visit.stepsTried = 0;
        for (Op step = nextStep(visit); step != null; step = nextStep(visit)) {
            Result result = tryStep(visit, step).result();
            anyStepRuns |= !(result instanceof Result.Rejected);
            attempts.add(Ops.kindOf(step).name() + " " + result.text());
        }
        String cause = attempts.isEmpty() ? "no step is enabled" : String.join(", ", attempts);
        String work = String.join(", ", Finishing.unfinished(visit.machine));
        String problem = (anyStepRuns ? "retried forever (" : "deadlocked (") + cause + ")";
        Difference difference =
                new Difference(work + describeStepsTo(visit), /* spec= */ "finished", /* impl= */ problem);
        return new Stall(Liveness.CALLS_FINISH, difference, isProven, stepsTo(visit, /* next= */ null));
    }

    /**
     * The stall for what is still allocated at the end of teardown, or null if nothing is.
     *
     * @param pendingStep the next step of a teardown that has stopped making progress; null if no step is left
     */
    private @Nullable Stall leakStall(SearchNode<S> visit, @Nullable Op pendingStep) {
        List<String> left = new ArrayList<>(Teardown.allocated(visit.machine));
        // Saved tags are the copy of a swapped-out page's memory tags. They must be gone too.
        stepper.leakedTags(visit.state).forEach(tags -> left.add("saved tags (" + tags + ")"));
        if (pendingStep != null) {
            left.add("what " + Ops.kindOf(pendingStep).name() + " should free");
        }
        if (left.isEmpty()) {
            return null;
        }
        StatePath place = StatePath.named(StatePath.MEMORY_IN_USE + describeStepsTo(visit));
        Difference difference = new Difference(place, /* spec= */ "none", /* impl= */ String.join(", ", left));
        return new Stall(
                Liveness.TEARDOWN_FREES_ALL, difference, /* isProven= */ true, stepsTo(visit, /* next= */ null));
    }

    /** The steps from the checked state to this one, as in " after munmap, zap". */
    private String describeStepsTo(SearchNode<S> end) {
        List<String> names = stepsTo(end, /* next= */ null).stream()
                .map(step -> Ops.kindOf(step).name())
                .toList();
        return names.isEmpty() ? "" : " after " + String.join(", ", names);
    }

    /** Takes a step from a node, and remembers the way there in case the step throws. */
    private Stepper.Stepped<S> tryStep(SearchNode<S> visit, Op step) {
        lastAttempt = () -> stepsTo(visit, step);
        return stepper.step(visit.state, step);
    }

    /** The steps from the checked state to this one, and then {@code next} if there is one. */
    private List<Op> stepsTo(SearchNode<S> end, @Nullable Op next) {
        Deque<Op> steps = new ArrayDeque<>();
        for (SearchNode<S> visit = end; visit != null; visit = visit.parent) {
            if (visit.stepFromParent != null) {
                steps.addFirst(visit.stepFromParent);
            }
        }
        if (next != null) {
            steps.addLast(next);
        }
        return List.copyOf(steps);
    }
}
