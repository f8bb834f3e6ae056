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
 * Lets an action of a jqwik chain perform a task of several kernel steps, such as swapping a page out.
 * {@link MmActions} and {@link FolioActions} use this class.
 *
 * <p>The task is given as a {@link Goal}: a function that gives the next step for a state, or null when the task is
 * done. This class turns the goal into a <em>transformer</em>, which is jqwik's name for the code that an action runs.
 * The transformer takes the steps on a {@link Twin}, which holds both the specification and the implementation.
 */
final class GoalTransformers {
    private final Predicate<Op> allowed;
    private final int maxSteps;

    /**
     * @param allowed tells which steps the user's test permits
     * @param maxSteps the limit on a chain's steps. Once it is reached, further actions do nothing
     */
    GoalTransformers(Predicate<Op> allowed, int maxSteps) {
        this.allowed = allowed;
        this.maxSteps = maxSteps;
    }

    /**
     * Creates a transformer that takes steps until the goal is reached.
     *
     * @param text describes the action in jqwik's report
     * @param goal creates a new goal each time that the transformer runs. jqwik reruns transformers while it shrinks a
     *     chain, and a goal cannot be reused, because it may remember its progress
     */
    Transformer<Twin> following(String text, Supplier<Goal> goal) {
        return Transformer.mutate(text, twin -> resume(twin).takeStepsOf(goal.get()));
    }

    /** Returns a runner that takes further steps on the twin, within the user's restrictions and the limit on steps. */
    LiveRun resume(Twin twin) {
        return new LiveRun(twin).restrictedTo(allowed).limitedTo(maxSteps);
    }

    /**
     * Lets jqwik draw one of the choices, such as an address, and turns the drawn value into a transformer.
     *
     * @param choices a generator of the choices; empty if the current state offers none. The result is then a no-op,
     *     and jqwik draws another action
     * @param toTransformer creates the transformer for a drawn value
     */
    static <T> Arbitrary<Transformer<Twin>> drawOrSkip(
            Optional<Arbitrary<T>> choices, Function<T, Transformer<Twin>> toTransformer) {
        Optional<Arbitrary<Transformer<Twin>>> transformers =
                choices.map(generator -> generator.map(toTransformer).dontShrink());
        return transformers.orElse(Arbitraries.just(Transformer.noop()));
    }

    /** Whether the goal still has a step to take when the specification is in the state {@code machine}. */
    static boolean hasNextStep(Goal goal, Machine machine) {
        return goal.next(machine) != null;
    }
}
