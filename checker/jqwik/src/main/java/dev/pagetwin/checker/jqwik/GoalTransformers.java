package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.state.Transformer;

/**
 * Turns goals into jqwik's transformers, for {@link MmActions} and {@link FolioActions}. A {@link Goal} is a function
 * that gives the next kernel step for a state, or null when it is done. A <em>transformer</em> is jqwik's name for the
 * code that one action of a chain runs. Here it takes the goal's steps on a {@link Twin}: the specification and the
 * implementation, stepped together.
 */
final class GoalTransformers {
    private final Predicate<Op> allowed;
    private final int maxSteps;

    /**
     * @param allowed the user's restriction, which holds for each step of an action
     * @param maxSteps the limit on a chain's steps. Once it is reached, further actions do nothing
     */
    GoalTransformers(Predicate<Op> allowed, int maxSteps) {
        this.allowed = allowed;
        this.maxSteps = maxSteps;
    }

    /**
     * A transformer that takes steps until the goal is reached. A goal remembers its progress, and jqwik runs a
     * transformer again for each shrunk chain. So the supplier creates a new goal for each run.
     */
    Transformer<Twin> following(String text, Supplier<Goal> goal) {
        return Transformer.mutate(text, twin -> resume(twin).takeStepsOf(goal.get()));
    }

    /** Returns a runner that takes further steps on the twin, within the user's restrictions and the limit on steps. */
    LiveRun resume(Twin twin) {
        return new LiveRun(twin).restrictedTo(allowed).limitedTo(maxSteps);
    }

    /**
     * Lets jqwik draw one of the choices, and turns that choice into a transformer. If the state offers no choice,
     * {@code choices} is empty. The result is then a no-op, and jqwik draws another action.
     */
    static <T> Arbitrary<Transformer<Twin>> drawOrSkip(
            Optional<Arbitrary<T>> choices, Function<T, Transformer<Twin>> action) {
        return choices.map(choice -> choice.map(action).dontShrink()).orElse(Arbitraries.just(Transformer.noop()));
    }

    /** Whether a goal is not reached yet in this state. */
    static boolean hasNextStep(Goal goal, Machine machine) {
        return goal.next(machine) != null;
    }
}
