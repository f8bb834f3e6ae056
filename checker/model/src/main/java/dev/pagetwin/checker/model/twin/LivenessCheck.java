package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.steps.ReachedState;
import dev.pagetwin.checker.model.twin.steps.RemainingWork;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
 *       has made no progress, stop: whatever is still allocated has leaked.
 * </ol>
 *
 * <p>Any problem, even a leak or an exception, is returned as a {@link Stall}. The result depends only on the state.
 * Not thread-safe.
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

    /** Takes a step from any state of the specification or the implementation, whichever is being checked. */
    private final Stepper<S> stepper;

    /** All steps that could continue some work on a machine of this size, in one state or another. */
    private final List<Op> finishingSteps;

    /** A cache of the idle states from which teardown is known to succeed. */
    private final Set<S> knownGood = new HashSet<>();

    /**
     * Lists the steps from the checked state up to the step being tried. Only the report of an exception needs that
     * list, so it is built on demand.
     */
    private Supplier<List<Op>> stepsOfLastAttempt = List::of;

    LivenessCheck(Stepper<S> stepper, Bounds bounds) {
        this.stepper = stepper;
        this.finishingSteps = Finishing.steps(bounds);
    }

    /** The check of the specification alone. */
    public static LivenessCheck<Machine> ofSpecification(Bounds bounds) {
        return new LivenessCheck<>(Stepper.SPECIFICATION, bounds);
    }

    /** The reason why the state fails the check, or null if it passes. */
    public @Nullable Stall findStall(S start) {
        stepsOfLastAttempt = List::of;
        if (knownGood.contains(start)) {
            return null;
        }
        Machine machine;
        try {
            machine = stepper.machine(start);
        } catch (Throwable e) {
            return exceptionStall(Liveness.CALLS_FINISH, /* stepsTaken= */ List.of(), e);
        }
        List<S> idleStates = new ArrayList<>();
        Stall stall = tearDown(ReachedState.start(start, machine), idleStates);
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
    private @Nullable Stall tearDown(ReachedState<S> start, List<S> idleStates) {
        ReachedState<S> current = start;
        long previousDistanceToEnd = Long.MAX_VALUE;
        try {
            while (true) {
                // Phase 1: finish the work in progress.
                Set<S> seen = new HashSet<>();
                current = searchIdleState(current, seen);
                if (current.isBusy()) {
                    boolean searchHitLimit = seen.size() > MAX_STATES;
                    return unfinishedStall(current, /* isProven= */ !searchHitLimit);
                }
                if (knownGood.contains(current.state())) {
                    return null;
                }
                idleStates.add(current.state());

                // Phase 2: take one step of teardown.
                Op next = Teardown.next(current.machine());
                if (next == null) {
                    // Teardown is complete. The result is null (success) unless something has leaked.
                    return findLeak(current, /* pendingStep= */ null);
                }
                long distanceToEnd = RemainingWork.distanceToEndOfTeardown(current.machine());
                if (distanceToEnd >= previousDistanceToEnd) {
                    return findLeak(current, next);
                }
                previousDistanceToEnd = distanceToEnd;
                S after = tryStep(current, next).state();
                current = current.followedBy(next, after, stepper.machine(after));
            }
        } catch (Throwable e) {
            Liveness broken = current.isBusy() ? Liveness.CALLS_FINISH : Liveness.TEARDOWN_FREES_ALL;
            return exceptionStall(broken, current.stepsFromStart(), e);
        }
    }

    /**
     * Searches for an idle state, always going on from the state with the least work left. If there is none, returns
     * the state that came closest.
     *
     * @param seen receives the states that the search visits
     */
    private ReachedState<S> searchIdleState(ReachedState<S> start, Set<S> seen) {
        Queue<ReachedState<S>> open = new PriorityQueue<>(Comparator.comparingInt(reached -> reached.workLeft()));
        open.add(start);
        seen.add(start.state());
        ReachedState<S> best = start;
        while (best.isBusy() && !open.isEmpty() && seen.size() <= MAX_STATES) {
            // Each round tries one more step from the head of the queue. That state remembers which steps were tried,
            // and stays queued until none is left.
            ReachedState<S> from = open.element();
            Op step = from.advanceToNextUntriedStep(finishingSteps);
            if (step == null) {
                open.remove();
                continue;
            }
            S after = tryStep(from, step).state();
            if (seen.add(after)) {
                ReachedState<S> next = from.followedBy(step, after, stepper.machine(after));
                open.add(next);
                if (next.workLeft() < best.workLeft()) {
                    best = next;
                }
            }
        }
        return best;
    }

    /** Takes a step, and remembers the way there in case the step throws. */
    private Stepper.Stepped<S> tryStep(ReachedState<S> from, Op step) {
        stepsOfLastAttempt = () ->
                Stream.concat(from.stepsFromStart().stream(), Stream.of(step)).toList();
        return stepper.step(from.state(), step);
    }

    // ---- describing the problem
    // A Stall describes its problem as a Difference: a subject, the expected outcome (in "spec", even if the
    // specification itself is being checked), and the actual outcome (in "impl").

    /**
     * The stall for an exception that the implementation has thrown during the check.
     *
     * @param stepsTaken the steps that the check has completed, for the message. The stall's own list of steps, from
     *     {@link #stepsOfLastAttempt}, ends with the step that was tried last
     */
    private Stall exceptionStall(Liveness broken, List<Op> stepsTaken, Throwable e) {
        StatePath subject = StatePath.named(appendSteps("next steps", stepsTaken));
        return new Stall(
                broken,
                Difference.ofAbortedCheck(subject, CaughtExceptions.findRealFailure(e)),
                /* isProven= */ true,
                stepsOfLastAttempt.get());
    }

    /**
     * The stall for work that cannot finish. Runs the finishing steps once more, to tell the user their results. If all
     * are rejected, that is a deadlock, and otherwise a livelock.
     *
     * @param isProven whether the search has visited all states; false if it has stopped at its limit
     */
    private Stall unfinishedStall(ReachedState<S> stuck, boolean isProven) {
        Set<String> attempts = new LinkedHashSet<>();
        boolean anyStepRuns = false;
        for (Op step : finishingSteps) {
            if (stuck.isWorthTrying(step)) {
                Result result = tryStep(stuck, step).result();
                anyStepRuns |= !(result instanceof Result.Rejected);
                attempts.add(Ops.kindOf(step).name() + " " + result.text());
            }
        }
        String cause = attempts.isEmpty() ? "no step is enabled" : String.join(", ", attempts);
        String work = String.join(", ", Finishing.unfinished(stuck.machine()));
        String problem = (anyStepRuns ? "retried forever (" : "deadlocked (") + cause + ")";
        StatePath subject = StatePath.ofPhrase(
                appendSteps(work, stuck.stepsFromStart()), busyObjects(stuck.machine()), /* isLeak= */ false);
        Difference difference =
                Difference.of(subject, /* spec= */ "finished", /* impl= */ problem, /* implSymbols= */ Set.of());
        return new Stall(Liveness.CALLS_FINISH, difference, isProven, stuck.stepsFromStart());
    }

    /** The processes and pages that {@link Finishing#unfinished} names. */
    private static List<Id> busyObjects(Machine machine) {
        List<Id> busy = new ArrayList<>();
        machine.mms().forEach((process, mm) -> {
            if (mm.call() != null) {
                busy.add(process);
            }
        });
        machine.folios().forEach((page, folio) -> {
            if (Finishing.isBusy(folio)) {
                busy.add(page);
            }
        });
        return busy;
    }

    /**
     * The stall for what is still allocated at the end of teardown, or null if nothing is.
     *
     * @param pendingStep the next step of a teardown that has stopped making progress; null if no step is left
     */
    private @Nullable Stall findLeak(ReachedState<S> end, @Nullable Op pendingStep) {
        List<String> left = new ArrayList<>(Teardown.allocated(end.machine()));
        // Saved tags are the copy of a swapped-out page's memory tags. They must be gone too.
        List<String> leakedTags = stepper.leakedTags(end.state());
        leakedTags.forEach(tags -> left.add("saved tags (" + tags + ")"));
        if (pendingStep != null) {
            // For example, "what munmap should free".
            left.add("what " + Ops.kindOf(pendingStep).name() + " should free");
        }
        if (left.isEmpty()) {
            return null;
        }
        StatePath subject = StatePath.ofPhrase(
                appendSteps(StatePath.MEMORY_IN_USE, end.stepsFromStart()),
                /* objects= */ List.of(),
                /* isLeak= */ true);
        Set<String> symbols = ObjectSymbols.ofValue(List.of(Teardown.allocatedIds(end.machine()), leakedTags));
        Difference difference =
                Difference.of(subject, /* spec= */ "none", /* impl= */ String.join(", ", left), symbols);
        return new Stall(Liveness.TEARDOWN_FREES_ALL, difference, /* isProven= */ true, end.stepsFromStart());
    }

    /** Appends the names of the steps, if there are any, as in "memory in use after munmap, zap". */
    private static String appendSteps(String subject, List<Op> steps) {
        List<String> names = steps.stream().map(step -> Ops.kindOf(step).name()).toList();
        return names.isEmpty() ? subject : subject + " after " + String.join(", ", names);
    }
}
