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

/** The combinators of {@link Plan}s. A plan can run if it returns at least one move, and each move is explored. */
final class Plans {
    static final Plan DO_NOTHING = NoOperation.DO_NOTHING;

    static final Plan WAIT = NoOperation.WAIT;

    /** Has no move in any state, so that {@link #firstThatCanRun} goes on to its next alternative. */
    static final Plan CANNOT_RUN = (_, _) -> List.of();

    /**
     * A call waits for these. The folio lock is not listed: Linux often uses a trylock, so each plan decides itself.
     */
    private static final Set<Rejection> LOCK_IS_HELD =
            EnumSet.of(Rejection.MMAP_LOCKED, Rejection.PTE_LOCKED, Rejection.TAGS_LOCKED, Rejection.STORAGE_LOCKED);

    /** Each has one move, whose remaining plan is the constant itself, which tells a sequence what to do next. */
    private enum NoOperation implements Plan {
        DO_NOTHING,
        WAIT,
        END_OF_CALL;

        @Override
        public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
            return List.of(new PlanMove(List.of(), /* op= */ null, this));
        }
    }

    /** A record, so that callers can recognise it and read the feature. */
    record Unsupported(String feature) implements Plan {
        @Override
        public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
            Remark modelLacksFeature = new Remark(Remark.Kind.LACKS, feature);
            return List.of(new PlanMove(List.of(modelLacksFeature), /* op= */ null, NoOperation.END_OF_CALL));
        }
    }

    private Plans() {}

    // ---- operations

    /** Waits if the operation needs a held lock. Cannot run if it is rejected otherwise, or the kernel lacks it. */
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

    /** Explores {@code failure} too if the test makes allocations fail. */
    static Plan orInjectedFailure(Plan plan, Plan failure) {
        Plan injecting = either(plan, sequence(report(Remark.Kind.INJECTED, ""), failure));
        return (m, kernel) -> (kernel.injectsFailure() ? injecting : plan).nextMoves(m, kernel);
    }

    // ---- control

    static Plan sequence(Plan... parts) {
        return new Sequence(DO_NOTHING, parts, 0);
    }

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

    static Plan ifPossible(Plan plan) {
        return firstThatCanRun(plan, DO_NOTHING);
    }

    /** Builds a plan lazily, from the state that the machine has when this point is reached. */
    static Plan withState(Function<Machine, Plan> plan) {
        return (m, kernel) -> plan.apply(m).nextMoves(m, kernel);
    }

    static Plan withStateAndKernel(BiFunction<Machine, KernelChoices, Plan> plan) {
        return (m, kernel) -> plan.apply(m, kernel).nextMoves(m, kernel);
    }

    static Plan when(Predicate<Machine> condition, Plan plan) {
        return when(condition, plan, DO_NOTHING);
    }

    static Plan when(Predicate<Machine> condition, Plan plan, Plan otherwise) {
        return withState(m -> condition.test(m) ? plan : otherwise);
    }

    /** Repeats a plan as long as it can run. Each round must run an operation. */
    static Plan repeat(Plan round) {
        // withState() delays the recursive call until the round has run.
        return ifPossible(sequence(round, withState(_ -> repeat(round))));
    }

    /** Each round must run an operation. */
    static Plan repeatWhile(Predicate<Machine> condition, Plan round) {
        return withState(m -> condition.test(m) ? sequence(round, repeatWhile(condition, round)) : DO_NOTHING);
    }

    static <T> Plan forEach(Function<Machine, List<T>> items, Function<T, Plan> plan) {
        return withState(m -> sequence(items.apply(m).stream().map(plan).toArray(Plan[]::new)));
    }

    static <T> Plan forEachIn(List<T> items, Function<T, Plan> plan) {
        return forEach(_ -> items, plan);
    }

    // ---- choices

    /** Explores each of the plans as an alternative. */
    static Plan either(Plan... plans) {
        return (m, kernel) -> {
            List<PlanMove> moves = new ArrayList<>();
            for (Plan plan : plans) {
                moves.addAll(plan.nextMoves(m, kernel));
            }
            return moves;
        };
    }

    /** Explores alternatives that depend on state the model lacks. In one call, Linux picks alike for equal keys. */
    static Plan hiddenChoice(Object key, List<Plan> plans) {
        return (m, kernel) ->
                either(kernel.hiddenChoice(key, plans).toArray(Plan[]::new)).nextMoves(m, kernel);
    }

    /**
     * Each plan is correct. Linux's usual policy runs the first that can run. With
     * {@link KernelChoices#triesEveryPolicy}, all are explored.
     */
    static Plan prefer(Plan... plans) {
        return (m, kernel) -> (kernel.triesEveryPolicy() ? either(plans) : firstThatCanRun(plans)).nextMoves(m, kernel);
    }

    /** The usual policy runs the plan if possible. Another may leave it out. */
    static Plan usually(Plan plan) {
        return prefer(plan, DO_NOTHING);
    }

    /** The usual policy does nothing. Another may run the plan. */
    static Plan usuallyNot(Plan plan) {
        return prefer(DO_NOTHING, plan);
    }

    static Plan usuallyIf(Predicate<Machine> condition, Plan plan) {
        return when(condition, usually(plan), usuallyNot(plan));
    }

    /** A check that allows every policy explores both plans. */
    static Plan onLinux612Or73(Plan onLinux612, Plan onLinux73) {
        return (m, kernel) -> {
            if (kernel.triesEveryPolicy()) {
                return either(onLinux612, onLinux73).nextMoves(m, kernel);
            }
            return (kernel.followsLinux73() ? onLinux73 : onLinux612).nextMoves(m, kernel);
        };
    }

    // ---- results

    static Plan report(Remark.Kind kind, Object value) {
        return (_, _) -> List.of(new PlanMove(List.of(new Remark(kind, value.toString())), /* op= */ null, DO_NOTHING));
    }

    /** Ends the whole call with a number, or with the name of an error. */
    static Plan endCallWith(Object result) {
        return sequence(report(Remark.Kind.RESULT, result), NoOperation.END_OF_CALL);
    }

    /** The call goes on, but the values that the limit affects are reported as unknown. */
    static Plan recordModelLimit(PlanLimit limit) {
        return (_, _) -> List.of(new PlanMove(List.of(Remark.ofLimit(limit)), /* op= */ null, DO_NOTHING));
    }

    /** Ends the whole call, because the model cannot express what Linux does here. */
    static Plan unsupported(String feature) {
        return new Unsupported(feature);
    }

    /**
     * The plan of {@link Plans#sequence}. A record, so that two ways to the same part are equal, and a search can merge
     * them. The array is never changed, and is compared by identity.
     */
    private record Sequence(Plan current, Plan[] parts, int nextPart) implements Plan {
        /** The remarks of a part that completes without an operation are carried over to the next part. */
        @Override
        public List<PlanMove> nextMoves(Machine m, KernelChoices kernel) {
            List<PlanMove> moves = new ArrayList<>();
            // For each distinct branch that reaches the running part, the remarks that the branch has made so far.
            List<List<Remark>> remarksByBranch = List.of(List.of());
            for (int following = nextPart; following <= parts.length && !remarksByBranch.isEmpty(); following++) {
                Plan running = following == nextPart ? current : parts[following - 1];
                boolean isLastPart = following == parts.length;
                List<List<Remark>> remarksForFollowingPart = new ArrayList<>();
                for (PlanMove moveOfPart : running.nextMoves(m, kernel)) {
                    for (List<Remark> earlier : remarksByBranch) {
                        PlanMove move = moveOfPart.withEarlierRemarks(earlier);
                        boolean waitsOrEndsCall = move.op() == null && !move.completesPart();
                        if (isLastPart || waitsOrEndsCall) {
                            moves.add(move);
                        } else if (move.op() != null) {
                            moves.add(new PlanMove(
                                    move.remarks(), move.op(), new Sequence(move.remainingPlan(), parts, following)));
                        } else if (!remarksForFollowingPart.contains(move.remarks())) {
                            remarksForFollowingPart.add(move.remarks());
                        }
                    }
                }
                remarksByBranch = remarksForFollowingPart;
            }
            return moves;
        }
    }
}
