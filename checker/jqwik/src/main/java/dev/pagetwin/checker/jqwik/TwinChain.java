package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.shrink.FailureIdentity;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.opentest4j.TestAbortedException;

/** A sequence of operations that runs on a new {@link Twin}. */
final class TwinChain implements ActionChain<Twin> {
    private final Scenario scenario;
    private final List<Op> ops;
    private final boolean shrunk;
    private final AtomicReference<@Nullable Object> firstFailure;
    private final List<Consumer<? super Twin>> peekers = new ArrayList<>();
    private final List<Invariant> invariants = new ArrayList<>();
    private RunningState state = RunningState.NOT_RUN;
    private @Nullable Twin last;

    private record Invariant(String name, Consumer<Twin> check) {}

    /**
     * Creates a chain that has not run.
     *
     * @param shrunk whether shrinking made it
     * @param firstFailure shared by a generated chain and all that it shrinks to
     */
    TwinChain(Scenario scenario, List<Op> ops, boolean shrunk, AtomicReference<@Nullable Object> firstFailure) {
        this.scenario = scenario;
        this.ops = ops;
        this.shrunk = shrunk;
        this.firstFailure = firstFailure;
    }

    /**
     * @throws DivergenceError if the design diverges from the specification
     * @throws AssertionError if an invariant of the chain fails
     */
    @Override
    public Twin run() {
        // Runs after a failure belong to its shrinking.
        ChainStatistics statistics = firstFailure.get() == null ? ChainStatistics.CURRENT.get() : null;
        Observer observer = statistics == null ? Observer.NONE : statistics.start(scenario.preset());
        Twin twin = new Twin(scenario.preset().bounds(), scenario.design(), scenario.compare(), observer);
        last = twin;
        state = RunningState.RUNNING;
        boolean passed = false;
        try {
            boolean going = checkInvariants(twin, 0);
            for (int steps = 1; going && steps <= ops.size(); steps++) {
                going = step(twin, steps) && checkInvariants(twin, steps);
            }
            passed = going;
        } finally {
            state = passed ? RunningState.SUCCEEDED : RunningState.FAILED;
        }
        return twin;
    }

    /** Runs the step with this number, from 1. Returns whether the chain continues. */
    private boolean step(Twin twin, int number) {
        Divergence divergence = twin.step(ops.get(number - 1));
        if (divergence != null && counts(FailureIdentity.of(divergence))) {
            throw new DivergenceError(scenario, ops.subList(0, number), divergence);
        }
        return divergence == null;
    }

    private boolean checkInvariants(Twin twin, int steps) {
        peekers.forEach(peeker -> peeker.accept(twin));
        for (Invariant invariant : invariants) {
            try {
                invariant.check().accept(twin);
            } catch (TestAbortedException e) {
                throw e;
            } catch (AssertionError | RuntimeException e) {
                if (counts(invariant.name())) {
                    throw new AssertionError(invariant.name() + " fails after " + text(steps) + "\n" + e, e);
                }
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
        return firstFailure.compareAndSet(null, failure) || !shrunk || failure.equals(firstFailure.get());
    }

    @Override
    public List<String> transformations() {
        return ops.stream().map(OpText::of).toList();
    }

    @Override
    public List<Transformer<Twin>> transformers() {
        List<Transformer<Twin>> transformers = new ArrayList<>();
        for (Op op : ops) {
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
        return other instanceof TwinChain chain && ops.equals(chain.ops) && scenario.equals(chain.scenario);
    }

    @Override
    public int hashCode() {
        return ops.hashCode();
    }

    @Override
    public String toString() {
        return text(ops.size());
    }

    private String text(int steps) {
        return steps + (steps == 1 ? " step in " : " steps in ")
                + scenario.preset().name() + ": " + transformations().subList(0, steps);
    }
}
