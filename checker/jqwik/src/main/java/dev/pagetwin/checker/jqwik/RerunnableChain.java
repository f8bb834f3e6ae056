package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.Watchdog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChain.RunningState;

/**
 * Lets the session after a failure begin with the shrunk chain. jqwik finds that sample again by repeating its shrinking, but without
 * running anything, and a chain has no actions to remove until it has run. So this class runs it.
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

    /** A chain that is still running has hung, or has met a limit of pagetwin. A shorter one would only do that again. */
    @Override
    public Stream<Shrinkable<ActionChain<Twin>>> shrink() {
        boolean hasRun = values.stream().anyMatch(value -> value.running() != RunningState.NOT_RUN);
        boolean isStuck = values.stream().anyMatch(value -> value.running() == RunningState.RUNNING);
        return !isStuck && (hasRun || stillDiverges()) ? chain.shrink().map(RerunnableChain::new) : Stream.empty();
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
