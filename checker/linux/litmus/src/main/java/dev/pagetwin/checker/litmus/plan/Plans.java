package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The combinators from which every {@link Plan} is built. A plan says which operations of the specification (the model)
 * one call of a litmus test runs. For example, this plan begins an munmap and then zaps PTEs until none is left:
 *
 * <pre>{@code
 * sequence(runOp(new Munmap(mm, va, len)), repeat(runOp(new Zap(mm))))
 * }</pre>
 *
 * <p>A plan is a function {@code (m, kernel) -> moves}. It gets the state of the model and a description of the kernel
 * to imitate, and returns every {@link PlanMove} that may come next. A move has three parts: the values to report
 * (remarks), at most one operation, and the plan that remains afterwards. The code that runs the test explores each
 * move. A plan <em>can run</em> if it returns at least one move.
 */
final class Plans {
    /** Can always run, and has no effect. */
    static final Plan DO_NOTHING = NoOperation.DO_NOTHING;

    /** Waits for another task. */
    static final Plan WAIT = NoOperation.WAIT;

    /** Has no move in any state, so that {@link #firstThatCanRun} goes on to its next alternative. */
    static final Plan CANNOT_RUN = (_, _) -> List.of();

    /**
     * The reasons for rejecting an operation that mean "another task holds a lock". The call then waits. The folio lock
     * is not listed: Linux often uses a trylock for it, so each plan decides for itself whether to wait.
     */
    private static final Set<Rejection> LOCK_IS_HELD =
            EnumSet.of(Rejection.MMAP_LOCKED, Rejection.PTE_LOCKED, Rejection.TAGS_LOCKED, Rejection.STORAGE_LOCKED);

    /**
     * The plans without an operation. Each has a single move, which names the constant itself as the remaining plan.
     * That tells a sequence what to do: go on to its next part, wait, or skip all its other parts.
     */
    private enum NoOperation implements Plan {
        DO_NOTHING,
        WAIT,
        END_OF_CALL;

        @Override
        public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
            return List.of(new PlanMove(List.of(), /* op= */ null, this));
        }
    }

    /** The plan that {@link #unsupported} returns. A record, so that callers can recognise it and read the feature. */
    record Unsupported(String feature) implements Plan {
        @Override
        public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
            Remark modelLacksFeature = new Remark(Remark.Kind.LACKS, feature);
            return List.of(new PlanMove(List.of(modelLacksFeature), /* op= */ null, NoOperation.END_OF_CALL));
        }
    }

    private Plans() {}

    // ---- operations

    /**
     * Runs one operation of the specification. The plan waits if the operation needs a lock that is held. The plan
     * cannot run if the operation is rejected for another reason, or if the kernel does not have it.
     */
    static Plan runOp(Op op) {
        return (m, kernel) -> {
            Rejection rejection = op.guard(m);
            if (rejection != null) {
                return LOCK_IS_HELD.contains(rejection) ? WAIT.nextMoves(m, kernel) : List.of();
            }
            return kernel.hasOperation(op) ? List.of(new PlanMove(List.of(), op, DO_NOTHING)) : List.of();
        };
    }

    static Plan runOpIfPossible(Op op) {
        return ifPossible(runOp(op));
    }

    /** Runs {@code plan}. If the test makes allocations fail, {@code failure} is explored as an alternative. */
    static Plan orInjectedFailure(Plan plan, Plan failure) {
        Plan injecting = either(plan, sequence(report(Remark.Kind.INJECTED, ""), failure));
        return (m, kernel) -> (kernel.injectsFailure() ? injecting : plan).nextMoves(m, kernel);
    }

    // ---- control

    /** Runs the parts one after the other. */
    static Plan sequence(Plan... parts) {
        // No part has begun yet: the current plan is DO_NOTHING, and part 0 comes next.
        return new Sequence(DO_NOTHING, parts, 0);
    }

    /** Runs the first of the plans that can run in the current state. */
    static Plan firstThatCanRun(Plan... plans) {
        return (m, kernel) -> {
            for (Plan plan : plans) {
                List<PlanMove> moves = plan.nextMoves(m, kernel);
                if (!moves.isEmpty()) {
                    return moves;
                }
            }
            return List.of();
        };
    }

    /** Runs a plan if it can run, and otherwise does nothing. */
    static Plan ifPossible(Plan plan) {
        return firstThatCanRun(plan, DO_NOTHING);
    }

    /** Builds a plan lazily, from the state that the machine has when this point is reached. */
    static Plan withState(Function<Machine, Plan> plan) {
        return (m, kernel) -> plan.apply(m).nextMoves(m, kernel);
    }

    /** Like {@link #withState}, for a plan that also needs the {@link KernelChoices}. */
    static Plan withStateAndKernel(BiFunction<Machine, KernelChoices, Plan> plan) {
        return (m, kernel) -> plan.apply(m, kernel).nextMoves(m, kernel);
    }

    /** Runs the plan if the condition holds when this point is reached, and otherwise does nothing. */
    static Plan when(Predicate<Machine> condition, Plan plan) {
        return when(condition, plan, DO_NOTHING);
    }

    /** Runs {@code plan} if the condition holds when this point is reached, and {@code otherwise} if it does not. */
    static Plan when(Predicate<Machine> condition, Plan plan, Plan otherwise) {
        return withState(m -> condition.test(m) ? plan : otherwise);
    }

    /** Repeats a plan as long as it can run. Each round must run an operation. */
    static Plan repeat(Plan round) {
        // withState() delays the recursive call until the round has run.
        return ifPossible(sequence(round, withState(_ -> repeat(round))));
    }

    /** Repeats a plan as long as the condition holds. Each round must run an operation. */
    static Plan repeatWhile(Predicate<Machine> condition, Plan round) {
        return withState(m -> condition.test(m) ? sequence(round, repeatWhile(condition, round)) : DO_NOTHING);
    }

    /** Computes a list of items from the current state, and then runs one plan for each item in turn. */
    static <T> Plan forEach(Function<Machine, List<T>> items, Function<T, Plan> plan) {
        return withState(m -> sequence(items.apply(m).stream().map(plan).toArray(Plan[]::new)));
    }

    /** Like {@link #forEach}, for a list that is known already. */
    static <T> Plan forEachIn(List<T> items, Function<T, Plan> plan) {
        return forEach(_ -> items, plan);
    }

    // ---- choices

    /** Explores each of the plans as an alternative. For example, Linux's behaviour may depend on timing. */
    static Plan either(Plan... plans) {
        return (m, kernel) -> {
            List<PlanMove> moves = new ArrayList<>();
            for (Plan plan : plans) {
                moves.addAll(plan.nextMoves(m, kernel));
            }
            return moves;
        };
    }

    /**
     * Explores alternatives where Linux's behaviour depends on state that the model lacks, such as the order of an rmap
     * walk.
     *
     * @param key identifies that state. Within one call, Linux makes the same pick for equal keys
     */
    static Plan hiddenChoice(Object key, List<Plan> plans) {
        return (m, kernel) ->
                either(kernel.hiddenChoice(key, plans).toArray(Plan[]::new)).nextMoves(m, kernel);
    }

    /**
     * A choice in which each of the plans is correct, so that the kernel's policy decides. Linux's usual policy runs
     * the first plan that can run, and litmus tests follow that policy. A check of a real kernel against the model may
     * accept every policy ({@link KernelChoices#triesEveryPolicy}), and then explores all of the plans.
     */
    static Plan prefer(Plan... plans) {
        return (m, kernel) -> (kernel.triesEveryPolicy() ? either(plans) : firstThatCanRun(plans)).nextMoves(m, kernel);
    }

    /** The usual policy runs the plan if possible. Another policy may leave it out. */
    static Plan usually(Plan plan) {
        return prefer(plan, DO_NOTHING);
    }

    /** The usual policy does nothing. Another policy may run the plan. */
    static Plan usuallyNot(Plan plan) {
        return prefer(DO_NOTHING, plan);
    }

    /** The usual policy runs the plan only if the condition holds. Another policy may do the opposite. */
    static Plan usuallyIf(Predicate<Machine> condition, Plan plan) {
        return when(condition, usually(plan), usuallyNot(plan));
    }

    /** Runs the plan for the kernel's release. A check that allows every policy explores both plans. */
    static Plan onLinux612Or73(Plan onLinux612, Plan onLinux73) {
        return (m, kernel) -> {
            if (kernel.triesEveryPolicy()) {
                return either(onLinux612, onLinux73).nextMoves(m, kernel);
            }
            return (kernel.followsLinux73() ? onLinux73 : onLinux612).nextMoves(m, kernel);
        };
    }

    // ---- results

    /** Reports a value as part of the call's outcome, and runs no operation. */
    static Plan report(Remark.Kind kind, Object value) {
        return (_, _) -> List.of(new PlanMove(List.of(new Remark(kind, value.toString())), /* op= */ null, DO_NOTHING));
    }

    /** Ends the whole call with a number, or with the name of an error. */
    static Plan endCallWith(Object result) {
        return sequence(report(Remark.Kind.RESULT, result), NoOperation.END_OF_CALL);
    }

    /**
     * Records that a known difference between the model and Linux matters here. The call goes on, but the values that
     * the difference affects are reported as unknown.
     */
    static Plan recordModelLimit(PlanLimit limit) {
        return (_, _) -> List.of(new PlanMove(List.of(Remark.ofLimit(limit)), /* op= */ null, DO_NOTHING));
    }

    /** Ends the whole call, because the model cannot express what Linux does here. */
    static Plan unsupported(String feature) {
        return new Unsupported(feature);
    }
}
