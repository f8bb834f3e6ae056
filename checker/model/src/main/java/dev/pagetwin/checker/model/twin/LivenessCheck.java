package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.steps.Remaining;
import dev.pagetwin.checker.model.guard.Thrown;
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
 * Decides the {@link Liveness} properties for one state. It searches the {@link Finishing} steps for a way to an idle
 * machine, takes the next step of {@link Teardown}, and repeats. The result depends only on the state. Not thread-safe.
 *
 * @param <S> the type of a state
 */
public final class LivenessCheck<S extends Object> {
    /** The limit of one search for an idle machine. A design that counts its retries has no last state. */
    public static final int MAX_STATES = 5_000;

    private static final int MAX_CLEARED = 1 << 16;

    private final Stepper<S> stepper;
    private final List<Op> finishing;

    /** Idle states whose teardown has succeeded. */
    private final Set<S> cleared = new HashSet<>();

    /** The steps up to and including the one that was tried last, in case it throws. */
    private Supplier<List<Op>> lastAttempt = List::of;

    LivenessCheck(Stepper<S> stepper, Bounds bounds) {
        this.stepper = stepper;
        this.finishing = Finishing.steps(bounds);
    }

    /** The check of the specification alone. */
    public static LivenessCheck<Machine> ofSpecification(Bounds bounds) {
        return new LivenessCheck<>(Stepper.SPECIFICATION, bounds);
    }

    /** A state on the way, with the step that led to it. */
    private static final class Visit<S extends Object> {
        private final S state;
        private final Machine machine;
        private final int work;
        private final @Nullable Visit<S> parent;
        private final @Nullable Op step;

        /** How many of the finishing steps were tried here. */
        private int tried;

        Visit(S state, Machine machine, @Nullable Visit<S> parent, @Nullable Op step) {
            this.state = state;
            this.machine = machine;
            this.work = Remaining.work(machine);
            this.parent = parent;
            this.step = step;
        }
    }

    /** The reason why the state fails the check, or null if it passes. */
    public @Nullable Stall check(S start) {
        lastAttempt = List::of;
        if (cleared.contains(start)) {
            return null;
        }
        Machine machine;
        try {
            machine = stepper.machine(start);
        } catch (Throwable e) {
            return aborted(Liveness.CALLS_FINISH, "", e);
        }
        List<S> idleStates = new ArrayList<>();
        Stall stall = tearDown(new Visit<>(start, machine, null, null), idleStates);
        if (stall == null) {
            if (cleared.size() > MAX_CLEARED) {
                cleared.clear();
            }
            cleared.addAll(idleStates);
        }
        return stall;
    }

    private @Nullable Stall tearDown(Visit<S> start, List<S> idleStates) {
        Visit<S> visit = start;
        long remaining = Long.MAX_VALUE;
        try {
            while (true) {
                Set<S> seen = new HashSet<>();
                visit = finish(visit, seen);
                if (visit.work > 0) {
                    return unfinished(visit, seen.size() <= MAX_STATES);
                }
                if (cleared.contains(visit.state)) {
                    return null;
                }
                idleStates.add(visit.state);
                Op next = Teardown.next(visit.machine);
                if (next == null || Remaining.total(visit.machine) >= remaining) {
                    return leaks(visit, next);
                }
                remaining = Remaining.total(visit.machine);
                S after = attempt(visit, next).state();
                visit = new Visit<>(after, stepper.machine(after), visit, next);
            }
        } catch (Throwable e) {
            Liveness broken = visit.work > 0 ? Liveness.CALLS_FINISH : Liveness.TEARDOWN_FREES_ALL;
            return aborted(broken, after(visit), e);
        }
    }

    private Stall aborted(Liveness broken, String afterSteps, Throwable e) {
        String outcome = Thrown.ABORTED_BY + Thrown.text(Thrown.caught(e));
        return new Stall(
                broken,
                new Difference("next steps" + afterSteps, "completed", outcome),
                /* proven= */ true,
                lastAttempt.get());
    }

    /** Best-first search for an idle state. If there is none, returns the first state with the least work left. */
    private Visit<S> finish(Visit<S> start, Set<S> seen) {
        Queue<Visit<S>> open = new PriorityQueue<>(Comparator.comparingInt(visit -> visit.work));
        open.add(start);
        seen.add(start.state);
        Visit<S> best = start;
        while (best.work > 0 && !open.isEmpty() && seen.size() <= MAX_STATES) {
            Visit<S> visit = open.element();
            Op step = nextStep(visit);
            if (step == null) {
                open.remove();
                continue;
            }
            S after = attempt(visit, step).state();
            if (seen.add(after)) {
                Visit<S> next = new Visit<>(after, stepper.machine(after), visit, step);
                open.add(next);
                if (next.work < best.work) {
                    best = next;
                }
            }
        }
        return best;
    }

    private @Nullable Op nextStep(Visit<S> visit) {
        while (visit.tried < finishing.size()) {
            Op step = finishing.get(visit.tried++);
            if (step.guard(visit.machine) == null && Finishing.counts(step, visit.machine)) {
                return step;
            }
        }
        return null;
    }

    private Stall unfinished(Visit<S> visit, boolean proven) {
        Set<String> attempts = new LinkedHashSet<>();
        boolean runs = false;
        visit.tried = 0;
        for (Op step = nextStep(visit); step != null; step = nextStep(visit)) {
            Result result = attempt(visit, step).result();
            runs |= !(result instanceof Result.Rejected);
            attempts.add(Ops.kindOf(step).name() + " " + result.text());
        }
        String cause = attempts.isEmpty() ? "no step is enabled" : String.join(", ", attempts);
        String work = String.join(", ", Finishing.unfinished(visit.machine));
        return new Stall(
                Liveness.CALLS_FINISH,
                new Difference(
                        work + after(visit), "finished", (runs ? "retried forever (" : "deadlocked (") + cause + ")"),
                proven,
                stepsTo(visit, null));
    }

    /** @param futile the step of teardown that freed nothing, or null if all steps are taken */
    private @Nullable Stall leaks(Visit<S> visit, @Nullable Op futile) {
        List<String> left = new ArrayList<>(Teardown.allocated(visit.machine));
        stepper.leakedTags(visit.state).forEach(tags -> left.add("saved tags (" + tags + ")"));
        if (futile != null) {
            left.add("what " + Ops.kindOf(futile).name() + " should free");
        }
        return left.isEmpty()
                ? null
                : new Stall(
                        Liveness.TEARDOWN_FREES_ALL,
                        new Difference(StatePath.named(StatePath.MEMORY_IN_USE + after(visit)), "none", String.join(", ", left)),
                        /* proven= */ true,
                        stepsTo(visit, null));
    }

    /** The steps from the checked state to this one, as in " after munmap, zap". */
    private String after(Visit<S> end) {
        List<String> names =
                stepsTo(end, null).stream().map(step -> Ops.kindOf(step).name()).toList();
        return names.isEmpty() ? "" : " after " + String.join(", ", names);
    }

    private Stepper.Stepped<S> attempt(Visit<S> visit, Op step) {
        lastAttempt = () -> stepsTo(visit, step);
        return stepper.step(visit.state, step);
    }

    /** The steps from the checked state to this one, and then {@code next} if there is one. */
    private List<Op> stepsTo(Visit<S> end, @Nullable Op next) {
        Deque<Op> steps = new ArrayDeque<>();
        for (Visit<S> visit = end; visit != null; visit = visit.parent) {
            if (visit.step != null) {
                steps.addFirst(visit.step);
            }
        }
        if (next != null) {
            steps.addLast(next);
        }
        return List.copyOf(steps);
    }
}
