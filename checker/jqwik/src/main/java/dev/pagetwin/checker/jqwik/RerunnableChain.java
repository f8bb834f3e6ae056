package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.guard.Watchdog;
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
 * Lets the session after a failure begin with the shrunk chain. jqwik finds that sample again by repeating its
 * shrinking, but without running anything, and a chain has no actions to remove until it has run. So this class runs
 * it.
 */
final class RerunnableChain implements Shrinkable<ActionChain<Twin>> {
    private final Shrinkable<LockstepChain> chain;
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
     * A chain that is still running has hung, or has met a limit of pagetwin. A shorter one would only do that again.
     */
    @Override
    public Stream<Shrinkable<ActionChain<Twin>>> shrink() {
        boolean hasRun = values.stream().anyMatch(value -> value.running() != RunningState.NOT_RUN);
        boolean isStuck = values.stream().anyMatch(value -> value.running() == RunningState.RUNNING);
        return !isStuck && (hasRun || stillDiverges()) ? candidates().map(RerunnableChain::new) : Stream.empty();
    }

    /**
     * jqwik's own candidates, in an order that needs far fewer runs. It offers first the chain without its end, then
     * those that draw their later actions anew, which seldom fail, and last those without one action.
     */
    private Stream<Shrinkable<LockstepChain>> candidates() {
        List<Shrinkable<LockstepChain>> candidates =
                new ArrayList<>(chain.shrink().toList());
        Collections.reverse(candidates);
        Collections.rotate(candidates, 1);
        return candidates.stream();
    }

    /** After a fix, the same choices would lead to another chain. Without any, jqwik warns and draws other chains. */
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
