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

/** The words in which plans are written. */
final class Plans {
    /** Does nothing. */
    static final Plan DONE = End.DONE;

    /** Waits for another task. */
    static final Plan WAIT = End.WAIT;

    /** Is never enabled. */
    static final Plan NEVER = (m, choosing) -> List.of();

    /** The locks for which every path waits. A folio lock is often only tried, so there the plan decides. */
    private static final Set<Rejection> LOCKS =
            EnumSet.of(Rejection.MMAP_LOCKED, Rejection.PTE_LOCKED, Rejection.TAGS_LOCKED, Rejection.STORAGE_LOCKED);

    private enum End implements Plan {
        DONE,
        WAIT,
        RETURN;

        @Override
        public List<PlanMove> next(Machine m, Choosing choosing) {
            return List.of(new PlanMove(List.of(), null, this));
        }
    }

    /** See {@link #lacks}. */
    record Lack(String feature) implements Plan {
        @Override
        public List<PlanMove> next(Machine m, Choosing choosing) {
            return List.of(new PlanMove(List.of(new Remark(Remark.Kind.LACKS, feature)), null, End.RETURN));
        }
    }

    private Plans() {}

    // ---- operations

    /** Takes an operation, and is not enabled unless that is. */
    static Plan take(Op op) {
        return (m, choosing) -> {
            Rejection rejection = op.guard(m);
            if (rejection != null) {
                return LOCKS.contains(rejection) ? WAIT.next(m, choosing) : List.of();
            }
            return choosing.takes(op) ? List.of(new PlanMove(List.of(), op, DONE)) : List.of();
        };
    }

    /** Takes an operation if it is enabled. */
    static Plan attempt(Op op) {
        return first(take(op), DONE);
    }

    /** The plan, or with an injected failure the other one. */
    static Plan orFailing(Plan plan, Plan failure) {
        Plan injecting = either(plan, sequence(show(Remark.Kind.INJECTED, ""), failure));
        return (m, choosing) -> (choosing.injectsFailure() ? injecting : plan).next(m, choosing);
    }

    // ---- control

    static Plan sequence(Plan... parts) {
        return new Sequence(DONE, parts, 0);
    }

    /** The first plan that is enabled. */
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

    /** The plan for the state that the machine has by then. */
    static Plan given(Function<Machine, Plan> plan) {
        return (m, choosing) -> plan.apply(m).next(m, choosing);
    }

    static Plan when(Predicate<Machine> test, Plan plan) {
        return when(test, plan, DONE);
    }

    static Plan when(Predicate<Machine> test, Plan plan, Plan otherwise) {
        return given(m -> test.test(m) ? plan : otherwise);
    }

    /** Repeats a plan as long as it is enabled. Each round must take an operation. */
    static Plan repeat(Plan round) {
        return first(sequence(round, given(m -> repeat(round))), DONE);
    }

    /** Repeats a plan as long as the test holds. Each round must take an operation. */
    static Plan repeatWhile(Predicate<Machine> test, Plan round) {
        return given(m -> test.test(m) ? sequence(round, repeatWhile(test, round)) : DONE);
    }

    /** A plan for each item that the machine has at the start. */
    static <T> Plan forEach(Function<Machine, List<T>> items, Function<T, Plan> plan) {
        return given(m -> sequence(items.apply(m).stream().map(plan).toArray(Plan[]::new)));
    }

    // ---- choices

    /** A choice that is always open, such as one that depends on timing. */
    static Plan either(Plan... plans) {
        return (m, choosing) -> {
            List<PlanMove> moves = new ArrayList<>();
            for (Plan plan : plans) {
                moves.addAll(plan.next(m, choosing));
            }
            return moves;
        };
    }

    /** A choice that Linux makes by state that the model lacks. See {@link Choosing#hiddenChoice}. */
    static Plan hiddenChoice(Object state, List<Plan> plans) {
        return (m, choosing) ->
                either(choosing.hiddenChoice(state, plans).toArray(Plan[]::new)).next(m, choosing);
    }

    /** A choice of policy. By default the first plan that is enabled runs. */
    static Plan prefer(Plan... plans) {
        return (m, choosing) -> (choosing.triesEveryPolicy() ? either(plans) : first(plans)).next(m, choosing);
    }

    /** A plan that policy may leave out. By default it runs if the test holds and it is enabled. */
    static Plan usuallyIf(Predicate<Machine> test, Plan plan) {
        return when(test, prefer(plan, DONE), prefer(DONE, plan));
    }

    /** A policy that has changed between Linux 6.12 and 7.3. */
    static Plan byRelease(Plan older, Plan recent) {
        return (m, choosing) -> {
            if (choosing.triesEveryPolicy()) {
                return either(older, recent).next(m, choosing);
            }
            return (choosing.isRecent() ? recent : older).next(m, choosing);
        };
    }

    // ---- results

    static Plan show(Remark.Kind kind, Object value) {
        return (m, choosing) -> List.of(new PlanMove(List.of(new Remark(kind, value.toString())), null, DONE));
    }

    /** Ends the whole call with a number, or with the name of an error. */
    static Plan returns(Object result) {
        return sequence(show(Remark.Kind.RESULT, result), End.RETURN);
    }

    /** Notes that Linux may differ from here on. */
    static Plan meets(PlanLimit limit) {
        return show(Remark.Kind.LIMIT, limit);
    }

    /** Ends the whole call, because the model cannot express what Linux does here. */
    static Plan lacks(String feature) {
        return new Lack(feature);
    }
}
