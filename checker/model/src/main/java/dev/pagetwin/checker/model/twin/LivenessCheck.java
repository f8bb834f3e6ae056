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
 * Checks for one state that every call can finish, and that teardown then leaves no memory in use. It alternates
 * between a search for an idle machine by {@link Finishing} steps, and one step of {@link Teardown}. Any problem, even
 * an exception, is returned as a {@link Stall}. The result depends only on the state. Not thread-safe.
 *
 * @param <S> the type of a state: the specification's {@code Machine}, or a snapshot of an implementation
 */
public final class LivenessCheck<S extends Object> {
    /** Without a limit, a search would never end for an implementation that counts its retries. */
    public static final int MAX_STATES = 5_000;

    /** The size at which {@link #knownGood} is emptied, to bound its memory. */
    private static final int MAX_KNOWN_GOOD = 1 << 16;

    private final Stepper<S> stepper;

    private final List<Op> finishingSteps;

    /** A cache of the idle states from which teardown is known to succeed. */
    private final Set<S> knownGood = new HashSet<>();

    /** Only the report of an exception needs these steps, so they are listed on demand. */
    private Supplier<List<Op>> stepsOfLastAttempt = List::of;

    LivenessCheck(Stepper<S> stepper, Bounds bounds) {
        this.stepper = stepper;
        this.finishingSteps = Finishing.steps(bounds);
    }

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

    /** Goes on from the state with the least work left. If none is idle, returns the closest. */
    private ReachedState<S> searchIdleState(ReachedState<S> start, Set<S> seen) {
        Queue<ReachedState<S>> open = new PriorityQueue<>(Comparator.comparingInt(reached -> reached.workLeft()));
        open.add(start);
        seen.add(start.state());
        ReachedState<S> best = start;
        while (best.isBusy() && !open.isEmpty() && seen.size() <= MAX_STATES) {
            // A state remembers which steps were tried, and stays queued until none is left.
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

    private Stepper.Stepped<S> tryStep(ReachedState<S> from, Op step) {
        stepsOfLastAttempt = () ->
                Stream.concat(from.stepsFromStart().stream(), Stream.of(step)).toList();
        return stepper.step(from.state(), step);
    }

    // ---- describing the problem
    // A Stall describes its problem as a Difference: a subject, the expected outcome (in "spec", even if the
    // specification itself is being checked), and the actual outcome (in "impl").

    /**
     * {@code stepsTaken} are the completed steps, for the message. The stall's own list ends with the one tried last.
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
     * Runs the finishing steps once more, for their results. If all are rejected, it is a deadlock, else a livelock.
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
     * Null if nothing is still allocated. {@code pendingStep} is that of a teardown that has stopped making progress.
     */
    private @Nullable Stall findLeak(ReachedState<S> end, @Nullable Op pendingStep) {
        List<String> left = new ArrayList<>(Teardown.allocated(end.machine()));
        List<String> leakedTags = stepper.leakedTags(end.state());
        leakedTags.forEach(tags -> left.add("saved tags (" + tags + ")"));
        if (pendingStep != null) {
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

    private static String appendSteps(String subject, List<Op> steps) {
        List<String> names = steps.stream().map(step -> Ops.kindOf(step).name()).toList();
        return names.isEmpty() ? subject : subject + " after " + String.join(", ", names);
    }
}
