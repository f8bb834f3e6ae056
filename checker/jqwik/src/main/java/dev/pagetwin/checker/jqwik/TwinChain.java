package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.opentest4j.TestAbortedException;

/** A sequence of operations that runs on a new {@link Twin}. */
final class TwinChain implements ActionChain<Twin> {
    /** The text of a longer chain has only the last steps. */
    private static final int STEPS_SHOWN = 200;

    private final Scenario scenario;
    private final Steps steps;
    private final AtomicReference<@Nullable Object> firstFailure;
    private final List<Consumer<? super Twin>> peekers = new ArrayList<>();
    private final List<Invariant> invariants = new ArrayList<>();
    private RunningState state = RunningState.NOT_RUN;
    private @Nullable Twin last;

    private record Invariant(String name, Consumer<Twin> check) {}

    /** Where the steps of a chain come from. */
    interface Steps {
        Twin boot();

        /**
         * Takes the steps, and returns the divergence or null.
         *
         * @param afterEachStep gets the number of each step that passes. Only for a shrunk chain may it return false, which ends the run
         */
        @Nullable
        DivergenceError take(Twin twin, IntPredicate afterEachStep);

        List<Op> ops();

        boolean isShrunk();
    }

    /**
     * Creates a chain that has not run.
     *
     * @param firstFailure shared by a drawn chain and all that it shrinks to
     */
    TwinChain(Scenario scenario, Steps steps, AtomicReference<@Nullable Object> firstFailure) {
        this.scenario = scenario;
        this.steps = steps;
        this.firstFailure = firstFailure;
    }

    /**
     * @throws DivergenceError if the design diverges from the specification
     * @throws AssertionError if an invariant of the chain fails
     */
    @Override
    public Twin run() {
        Twin twin = steps.boot();
        ChainStatistics statistics = ChainStatistics.CURRENT.get();
        if (statistics != null) {
            statistics.chainRuns();
        }
        last = twin;
        state = RunningState.RUNNING;
        boolean passed = false;
        try {
            DivergenceError error =
                    checkInvariants(twin, 0) ? steps.take(twin, number -> checkInvariants(twin, number)) : null;
            if (error != null && counts(FailureIdentity.of(error.divergence))) {
                throw error;
            }
            passed = error == null && state == RunningState.RUNNING;
        } finally {
            state = passed ? RunningState.SUCCEEDED : RunningState.FAILED;
            if (statistics != null) {
                statistics.chainEnds();
            }
        }
        return twin;
    }

    /** Runs the step with this number, from 1. */
    private void step(Twin twin, int number) {
        Divergence divergence = twin.step(steps.ops().get(number - 1));
        if (divergence != null && counts(FailureIdentity.of(divergence))) {
            throw new DivergenceError(scenario, steps.ops().subList(0, number), divergence);
        }
    }

    private boolean checkInvariants(Twin twin, int stepsTaken) {
        peekers.forEach(peeker -> peeker.accept(twin));
        for (Invariant invariant : invariants) {
            try {
                invariant.check().accept(twin);
            } catch (TestAbortedException e) {
                throw e;
            } catch (AssertionError | RuntimeException e) {
                if (counts(invariant.name())) {
                    throw new AssertionError(invariant.name() + " fails after " + text(stepsTaken) + "\n" + e, e);
                }
                state = RunningState.FAILED;
                return false;
            }
        }
        return true;
    }

    /**
     * Shrinking must not slip from one bug to another, so a candidate that fails in another way ends quietly. Aborting
     * it instead would make jqwik try every shorter chain that has the other bug.
     */
    private boolean counts(Object failure) {
        return firstFailure.compareAndSet(null, failure) || !steps.isShrunk() || failure.equals(firstFailure.get());
    }

    @Override
    public List<String> transformations() {
        return steps.ops().stream().map(OpText::of).toList();
    }

    @Override
    public List<Transformer<Twin>> transformers() {
        List<Transformer<Twin>> transformers = new ArrayList<>();
        for (Op op : steps.ops()) {
            int number = transformers.size() + 1;
            transformers.add(Transformer.mutate(OpText.of(op), twin -> step(twin, number)));
        }
        return transformers;
    }

    @Override
    public ActionChain<Twin> withInvariant(@Nullable String label, Consumer<Twin> invariant) {
        String name = label == null ? String.valueOf(invariants.size() + 1) : "'" + label + "'";
        invariants.add(new Invariant("invariant " + name, invariant));
        return this;
    }

    @Override
    public ActionChain<Twin> peek(Consumer<? super Twin> peeker) {
        peekers.add(peeker);
        return this;
    }

    @Override
    public Optional<Twin> finalState() {
        return Optional.ofNullable(last);
    }

    @Override
    public RunningState running() {
        return state;
    }

    /** jqwik runs equal candidates once. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TwinChain chain && steps.equals(chain.steps);
    }

    @Override
    public int hashCode() {
        return steps.hashCode();
    }

    @Override
    public String toString() {
        return text(steps.ops().size());
    }

    private String text(int count) {
        int first = Math.max(0, count - STEPS_SHOWN);
        return Phrases.count(count, "step") + " in " + scenario.preset().name()
                + (first == 0 ? ": " : ", the last ones: ") + transformations().subList(first, count);
    }
}
