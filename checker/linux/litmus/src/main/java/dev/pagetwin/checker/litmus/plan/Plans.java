package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The combinators from which every {@link Plan} is built. For example, this plan begins an munmap and then zaps PTEs
 * until none is left:
 *
 * <pre>{@code
 * sequence(take(new Munmap(mm, va, len)), repeat(take(new Zap(mm))))
 * }</pre>
 *
 * <p>An operation is <em>enabled</em> if its guard accepts the current state. A plan is a function from the machine's
 * state {@code m} to its possible next <em>moves</em>, and is enabled if it has at least one. A {@link PlanMove} has
 * remarks to report, an operation to take (or null), and the rest of the plan. To <em>offer</em> a move is to return
 * it, so that the search explores it.
 *
 * <p>The plan's second argument, {@code choosing}, describes the kernel under test: its release, whether allocations
 * may fail, and whether to follow only its usual policy (see {@link Choosing}). So each lambda
 * {@code (m, choosing) -> moves} below is a plan, and {@code plan.next(m, choosing)} asks another plan for its moves.
 */
final class Plans {
    /** Does nothing. */
    static final Plan DONE = End.DONE;

    /** Waits for another task. */
    static final Plan WAIT = End.WAIT;

    /** Is never enabled. */
    static final Plan NEVER = (m, choosing) -> List.of();

    /**
     * The reasons for rejecting an operation that mean "another task holds a lock". The call then waits. The folio lock
     * is not listed: Linux often uses a trylock for it, so each plan decides for itself whether to wait.
     */
    private static final Set<Rejection> LOCKS =
            EnumSet.of(Rejection.MMAP_LOCKED, Rejection.PTE_LOCKED, Rejection.TAGS_LOCKED, Rejection.STORAGE_LOCKED);

    /**
     * The plans that take no operation. {@code DONE} lets the next part of a sequence begin, and {@code RETURN} ends
     * the whole call.
     */
    private enum End implements Plan {
        DONE,
        WAIT,
        RETURN;

        @Override
        public List<PlanMove> next(Machine m, Choosing choosing) {
            return List.of(new PlanMove(List.of(), /* op= */ null, this));
        }
    }

    /** The plan that {@link #lacks} returns. A record, so that callers can recognise it and read the feature. */
    record Lack(String feature) implements Plan {
        @Override
        public List<PlanMove> next(Machine m, Choosing choosing) {
            return List.of(new PlanMove(List.of(new Remark(Remark.Kind.LACKS, feature)), /* op= */ null, End.RETURN));
        }
    }

    private Plans() {}

    // ---- operations

    /**
     * Takes an operation. The plan waits if the operation needs a lock that is held, and is not enabled if the
     * operation is rejected for another reason.
     */
    static Plan take(Op op) {
        return (m, choosing) -> {
            // The reason why the operation cannot run, or null if it can.
            Rejection rejection = op.guard(m);
            if (rejection != null) {
                return LOCKS.contains(rejection) ? WAIT.next(m, choosing) : List.of();
            }
            boolean kernelHasOperation = choosing.takes(op);
            return kernelHasOperation ? List.of(new PlanMove(List.of(), op, DONE)) : List.of();
        };
    }

    /** Takes an operation if it is enabled, and otherwise does nothing. */
    static Plan attempt(Op op) {
        return first(take(op), DONE);
    }

    /** Runs {@code plan}. Where the test injects allocation failures, {@code failure} is offered as an alternative. */
    static Plan orFailing(Plan plan, Plan failure) {
        // Offer the normal plan, and also the failure, with a remark that the failure was injected.
        Plan injecting = either(plan, sequence(show(Remark.Kind.INJECTED, ""), failure));
        return (m, choosing) -> (choosing.injectsFailure() ? injecting : plan).next(m, choosing);
    }

    // ---- control

    /** Runs the parts one after the other. */
    static Plan sequence(Plan... parts) {
        // No part has begun yet: the current plan is DONE, and part 0 comes next.
        return new Sequence(DONE, parts, 0);
    }

    /**
     * Runs the first of the plans that is enabled. {@code DONE} is always enabled, so {@code first(plan, DONE)} runs
     * the plan if possible, and otherwise does nothing.
     */
    static Plan first(Plan... plans) {
        return (m, choosing) -> {
            for (Plan plan : plans) {
                List<PlanMove> moves = plan.next(m, choosing);
                if (!moves.isEmpty()) {
                    return moves;
                }
            }
            return List.of();
        };
    }

    /** Builds a plan lazily, from the state that the machine has when this point is reached. */
    static Plan given(Function<Machine, Plan> plan) {
        return (m, choosing) -> plan.apply(m).next(m, choosing);
    }

    /** Runs the plan if the test holds when this point is reached, and otherwise does nothing. */
    static Plan when(Predicate<Machine> test, Plan plan) {
        return when(test, plan, DONE);
    }

    /** Runs {@code plan} if the test holds when this point is reached, and {@code otherwise} if it does not. */
    static Plan when(Predicate<Machine> test, Plan plan, Plan otherwise) {
        return given(m -> test.test(m) ? plan : otherwise);
    }

    /** Repeats a plan as long as it is enabled. Each round must take an operation. */
    static Plan repeat(Plan round) {
        // Run one round and then repeat, or end if the round is not enabled. given() delays the recursive call until
        // the round has run.
        return first(sequence(round, given(m -> repeat(round))), DONE);
    }

    /** Repeats a plan as long as the test holds. Each round must take an operation. */
    static Plan repeatWhile(Predicate<Machine> test, Plan round) {
        return given(m -> test.test(m) ? sequence(round, repeatWhile(test, round)) : DONE);
    }

    /** Computes a list of items from the current state, and then runs one plan for each item in turn. */
    static <T> Plan forEach(Function<Machine, List<T>> items, Function<T, Plan> plan) {
        return given(m -> sequence(items.apply(m).stream().map(plan).toArray(Plan[]::new)));
    }

    // ---- choices

    /** Offers the moves of all plans, so that each is explored. Used where timing decides in Linux. */
    static Plan either(Plan... plans) {
        return (m, choosing) -> {
            List<PlanMove> moves = new ArrayList<>();
            for (Plan plan : plans) {
                moves.addAll(plan.next(m, choosing));
            }
            return moves;
        };
    }

    /**
     * Offers plans among which Linux picks by state that the model lacks, such as the order of an rmap walk.
     *
     * @param state a key for that state. Within one call, Linux makes the same pick for equal keys
     */
    static Plan hiddenChoice(Object state, List<Plan> plans) {
        return (m, choosing) ->
                either(choosing.hiddenChoice(state, plans).toArray(Plan[]::new)).next(m, choosing);
    }

    /**
     * A choice that is up to the kernel's policy. Normally the first enabled plan runs. If
     * {@link Choosing#triesEveryPolicy}, all are offered.
     */
    static Plan prefer(Plan... plans) {
        return (m, choosing) -> (choosing.triesEveryPolicy() ? either(plans) : first(plans)).next(m, choosing);
    }

    /** A plan that the kernel's policy may run or leave out. Normally it runs if the test holds and it is enabled. */
    static Plan usuallyIf(Predicate<Machine> test, Plan plan) {
        // Both branches allow both choices. The test only decides which choice comes first, and so is the usual one.
        return when(test, prefer(plan, DONE), prefer(DONE, plan));
    }

    /**
     * Runs {@code older} for Linux 6.12 and {@code recent} for Linux 7.3. If {@link Choosing#triesEveryPolicy}, both
     * are offered.
     */
    static Plan byRelease(Plan older, Plan recent) {
        return (m, choosing) -> {
            if (choosing.triesEveryPolicy()) {
                return either(older, recent).next(m, choosing);
            }
            return (choosing.isRecent() ? recent : older).next(m, choosing);
        };
    }

    // ---- results

    /** Reports a value as part of the call's outcome, and takes no operation. */
    static Plan show(Remark.Kind kind, Object value) {
        return (m, choosing) ->
                List.of(new PlanMove(List.of(new Remark(kind, value.toString())), /* op= */ null, DONE));
    }

    /** Ends the whole call with a number, or with the name of an error. */
    static Plan returns(Object result) {
        return sequence(show(Remark.Kind.RESULT, result), End.RETURN);
    }

    /** Records that the run has met a known difference between the model and Linux. The call goes on. */
    static Plan meets(PlanLimit limit) {
        return (m, choosing) -> List.of(new PlanMove(List.of(Remark.meeting(limit)), /* op= */ null, DONE));
    }

    /** Ends the whole call, because the model cannot express what Linux does here. */
    static Plan lacks(String feature) {
        return new Lack(feature);
    }
}
