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
 * Makes a chain shrinkable even if it has not run yet.
 *
 * <p>After a failure, jqwik begins the next test session with the shrunk chain. It rebuilds that chain from the seed by
 * repeating its shrinking steps, without running the property. But a chain draws its actions only while it runs, so
 * there would be none to remove. This wrapper therefore runs the chain itself before it shrinks it.
 */
final class RerunnableChain implements Shrinkable<ActionChain<Twin>> {
    private final Shrinkable<LockstepChain> chain;

    /** Every instance of the chain that was handed out, to tell later whether one has run. */
    private final List<LockstepChain> values = new CopyOnWriteArrayList<>();

    RerunnableChain(Shrinkable<LockstepChain> chain) {
        this.chain = chain;
    }

    @Override
    public ActionChain<Twin> value() {
        LockstepChain value = chain.value();
        values.add(value);
        return value;
    }

    /**
     * Offers shorter chains. There are none for a chain that is still marked as running: it has hung or has met a limit
     * of pagetwin, and a shorter one would only do that again.
     */
    @Override
    public Stream<Shrinkable<ActionChain<Twin>>> shrink() {
        boolean hasRun = values.stream().anyMatch(value -> value.running() != RunningState.NOT_RUN);
        boolean isStuck = values.stream().anyMatch(value -> value.running() == RunningState.RUNNING);
        if (isStuck) {
            return Stream.empty();
        }
        if (!hasRun && !stillDiverges()) {
            return Stream.empty();
        }
        return candidates().map(RerunnableChain::new);
    }

    /**
     * Reorders jqwik's candidates so that shrinking needs far fewer runs. jqwik offers (1) the chain without its end,
     * (2) chains that draw their later actions anew, which seldom fail, and (3) chains without one action. This method
     * keeps the first candidate first and reverses the rest, so that (3) comes before (2).
     */
    private Stream<Shrinkable<LockstepChain>> candidates() {
        List<Shrinkable<LockstepChain>> candidates =
                new ArrayList<>(chain.shrink().toList());
        Collections.reverse(candidates);
        Collections.rotate(candidates, 1);
        return candidates.stream();
    }

    /**
     * Runs the chain, and tells whether it still fails. Once the bug is fixed, the recorded shrinking steps would lead
     * to an unrelated chain. No candidates are offered then, so jqwik warns and draws new chains.
     */
    private boolean stillDiverges() {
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
