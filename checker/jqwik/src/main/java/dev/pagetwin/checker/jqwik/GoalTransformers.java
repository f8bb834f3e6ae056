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

/** Turns a {@link Goal}, a task of several steps, into a jqwik transformer. */
final class GoalTransformers {
    private final Predicate<Op> allowed;
    private final int maxSteps;

    /** @param maxSteps the limit on a chain's steps. Once it is reached, further actions do nothing */
    GoalTransformers(Predicate<Op> allowed, int maxSteps) {
        this.allowed = allowed;
        this.maxSteps = maxSteps;
    }

    /**
     * @param text describes the action in jqwik's report
     * @param goal creates a new goal each time that the transformer runs. jqwik reruns transformers while it shrinks a
     *     chain, and a goal cannot be reused, because it may remember its progress
     */
    Transformer<Twin> following(String text, Supplier<Goal> goal) {
        return Transformer.mutate(text, twin -> resume(twin).takeStepsOf(goal.get()));
    }

    LiveRun resume(Twin twin) {
        return new LiveRun(twin).restrictedTo(allowed).limitedTo(maxSteps);
    }

    /**
     * @param choices a generator of the choices; empty if the current state offers none. The result is then a no-op,
     *     and jqwik draws another action
     */
    static <T> Arbitrary<Transformer<Twin>> drawOrSkip(
            Optional<Arbitrary<T>> choices, Function<T, Transformer<Twin>> toTransformer) {
        Optional<Arbitrary<Transformer<Twin>>> transformers =
                choices.map(generator -> generator.map(toTransformer).dontShrink());
        return transformers.orElse(Arbitraries.just(Transformer.noop()));
    }

    static boolean hasNextStep(Goal goal, Machine machine) {
        return goal.next(machine) != null;
    }
}
