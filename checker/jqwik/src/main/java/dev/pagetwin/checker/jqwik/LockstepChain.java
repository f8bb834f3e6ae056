package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Twin;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChain.RunningState;
import net.jqwik.api.state.Transformer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A jqwik chain that fails at the first divergence, and ends with the cleanup. It remembers how it has failed, because
 * the user's property may catch or wrap the error.
 */
final class LockstepChain implements ActionChain<Twin> {
    private final ActionChain<Twin> chain;

    private final ChainSetup setup;

    private final Consumer<Twin> cleanup;

    /** Is called with the final state of a run that has passed or diverged. */
    private final Consumer<Twin> afterRun;

    private @Nullable DivergenceError divergence;

    /** While jqwik shrinks, a shorter chain is accepted only if it has an equal failure. */
    private volatile @Nullable TryFailure failure;

    /** A {@link #failure} names a user's invariant by its number. */
    private int invariantCount;

    /** Unlike the running state of the wrapped chain, this state also covers the cleanup. */
    private volatile RunningState state = RunningState.NOT_RUN;

    LockstepChain(ActionChain<Twin> chain, ChainSetup setup, Consumer<Twin> cleanup, Consumer<Twin> afterRun) {
        this.chain = chain.withInvariant(LockstepChain::requireAgreement);
        this.setup = setup;
        this.cleanup = cleanup;
        this.afterRun = afterRun;
    }

    private static void requireAgreement(Twin twin) {
        Divergence found = twin.divergence();
        if (found != null) {
            throw new AssertionError(found.summary());
        }
    }

    /**
     * Runs the chain's actions and then the cleanup, and returns the final state.
     *
     * @throws DivergenceError if the design diverges from the specification
     * @throws AssertionError if one of the user's actions or invariants fails
     * @throws Unsupported if the design meets a limit of pagetwin
     */
    @Override
    public Twin run() {
        try {
            return runAndCleanUp();
        } catch (AssertionError | RuntimeException e) {
            // If one of the user's invariants has failed, it has already set the field.
            if (failure == null) {
                failure = TryFailure.of(e);
            }
            throw e;
        }
    }

    private Twin runAndCleanUp() {
        state = RunningState.RUNNING;
        try {
            Twin twin = chain.run();
            cleanup.accept(twin);
            requireAgreement(twin);
            state = RunningState.SUCCEEDED;
            afterRun.accept(twin);
            return twin;
        } catch (AssertionError e) {
            // jqwik wraps whatever an action throws in an AssertionError. Unwrap an Unsupported: it means that pagetwin
            // has met one of its own limits, which must not count as a failure of the design.
            if (e.getCause() instanceof Unsupported limit) {
                throw limit;
            }
            state = RunningState.FAILED;
            Twin stateAtFailure = chain.finalState().orElseThrow(() -> e);
            Divergence found = stateAtFailure.divergence();
            if (found == null) {
                throw errorOfUsersCode(e);
            }
            throw recordDivergence(found, stateAtFailure);
        }
    }

    /** The error for a run in which the two sides agree, but the user's own action or invariant has failed. */
    private static AssertionError errorOfUsersCode(AssertionError thrown) {
        return new AssertionError(
                thrown.getMessage() + System.lineSeparator()
                        + "no counterexample was written, since pagetwin replay cannot run a test's own actions and invariants",
                thrown.getCause());
    }

    private DivergenceError recordDivergence(Divergence found, Twin twin) {
        List<String> actions = new ArrayList<>(transformations());
        if (chain.running() == RunningState.SUCCEEDED) {
            // All of jqwik's actions have passed, so the divergence came in the cleanup.
            actions.add(MmActions.CLEANUP);
        }
        afterRun.accept(twin);
        DivergenceError error = new DivergenceError(setup, twin.ops(), found, actions);
        divergence = error;
        return error;
    }

    @Nullable
    DivergenceError divergence() {
        return divergence;
    }

    @Nullable
    TryFailure failure() {
        return failure;
    }

    @Override
    public RunningState running() {
        return state;
    }

    @Override
    public List<String> transformations() {
        return chain.transformations();
    }

    @Override
    public List<Transformer<Twin>> transformers() {
        return chain.transformers();
    }

    @Override
    public ActionChain<Twin> withInvariant(@Nullable String label, Consumer<Twin> invariant) {
        requireNotRun("withInvariant");
        int number = invariantCount++;
        chain.withInvariant(label, twin -> {
            try {
                invariant.accept(twin);
            } catch (AssertionError | RuntimeException e) {
                failure = new TryFailure.BrokenInvariant(number, TryFailure.of(e));
                throw e;
            }
        });
        return this;
    }

    @Override
    public ActionChain<Twin> peek(Consumer<? super Twin> peeker) {
        requireNotRun("peek");
        chain.peek(peeker);
        return this;
    }

    private void requireNotRun(String method) {
        if (state != RunningState.NOT_RUN) {
            throw new BadInput(method + ": the chain has already run, so this code never would; call it before run()");
        }
    }

    @Override
    public Optional<Twin> finalState() {
        return chain.finalState();
    }

    /**
     * Compares by identity, as {@code Object} does. Without an {@code equals} in this class, jqwik's report of a
     * failure would not list the actions that the chain has run.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    @Override
    public int hashCode() {
        return System.identityHashCode(this);
    }

    @Override
    public String toString() {
        return chain + " in " + setup.preset().name();
    }
}
