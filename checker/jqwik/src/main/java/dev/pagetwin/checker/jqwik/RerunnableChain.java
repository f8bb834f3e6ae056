package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.Twin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChain.RunningState;

/**
 * Lets jqwik shrink a chain that has not run yet. When tests are restarted after a failure, jqwik generates the
 * original chain from its seed, and repeats the shrinking steps without running the test. But a chain draws its actions
 * only while it runs, so this wrapper runs it first.
 */
final class RerunnableChain implements Shrinkable<ActionChain<Twin>> {
    private final Shrinkable<LockstepChain> chain;

    private final List<LockstepChain> returnedChains = new CopyOnWriteArrayList<>();

    RerunnableChain(Shrinkable<LockstepChain> chain) {
        this.chain = chain;
    }

    @Override
    public ActionChain<Twin> value() {
        LockstepChain value = chain.value();
        returnedChains.add(value);
        return value;
    }

    @Override
    public Stream<Shrinkable<ActionChain<Twin>>> shrink() {
        boolean hasRun = returnedChains.stream().anyMatch(value -> value.running() != RunningState.NOT_RUN);
        boolean isStuck = returnedChains.stream().anyMatch(value -> value.running() == RunningState.RUNNING);
        if (isStuck) {
            // The chain has hung, or has needed something that pagetwin does not support. Shorter chains would only
            // repeat that.
            return Stream.empty();
        }
        if (!hasRun && !runAndCheckForFailure()) {
            // The bug has been fixed, so the saved shrinking steps would lead to an unrelated chain. If it gets no
            // candidates, jqwik prints a warning and draws new chains.
            return Stream.empty();
        }
        return candidates().map(RerunnableChain::new);
    }

    /**
     * Reorders jqwik's candidates so that shrinking needs far fewer runs. jqwik offers them in this order:
     *
     * <ol>
     *   <li>the chain with its end cut off;
     *   <li>chains whose later actions are drawn anew, which seldom fail;
     *   <li>chains with one action removed.
     * </ol>
     *
     * <p>This method keeps the first candidate in place and reverses the rest, so that group 3 comes before group 2.
     */
    private Stream<Shrinkable<LockstepChain>> candidates() {
        List<Shrinkable<LockstepChain>> candidates =
                new ArrayList<>(chain.shrink().toList());
        // [a, b, c, d] is reversed to [d, c, b, a], and then rotated to [a, d, c, b].
        Collections.reverse(candidates);
        Collections.rotate(candidates, 1);
        return candidates.stream();
    }

    private boolean runAndCheckForFailure() {
        try {
            Watchdog.watch(chain.value()::run);
            return false;
        } catch (AssertionError | RuntimeException e) {
            return e instanceof DivergenceError;
        }
    }

    @Override
    public ShrinkingDistance distance() {
        return chain.distance();
    }
}
