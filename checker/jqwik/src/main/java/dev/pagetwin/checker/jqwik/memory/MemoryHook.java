package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.ConsoleStatusLine;
import dev.pagetwin.checker.jqwik.Heartbeat;
import dev.pagetwin.checker.memory.CallShrinker;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.MemoryMismatch;
import java.util.List;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.Store;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;
import net.jqwik.engine.execution.lifecycle.CurrentTestDescriptor;
import net.jqwik.engine.execution.lifecycle.StoreRepository;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shrinks a failure, and gives the verdict. It runs outside the user's fixtures, so that they surround each run. */
final class MemoryHook implements AroundPropertyHook, AroundTryHook {
    /** Just inside {@code VerdictHook}. */
    private static final int PROXIMITY = -999;

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyExecutionResult result =
                WatchedProperty.execute(property, ((MemoryContract) context.testInstance()).timeLimit());
        MemoryRun run = MemoryRun.current();
        if (result.status() != PropertyExecutionResult.Status.SUCCESSFUL) {
            return result;
        }
        if (!run.tally.hasLoadedAStore()) {
            String problem = "no chain could store a byte and load it again, so nothing was tested: ";
            return result.mapToFailed(MemoryRun.error(problem + run.describeChains(), /* cause= */ null));
        }
        ConsoleStatusLine.finish(context.label(), "PASS: " + run.describeChains());
        return result;
    }

    @Override
    public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) {
        MemoryRun run = MemoryRun.current();
        Store.getOrCreate(Heartbeat.class, Lifespan.PROPERTY, () -> Heartbeat.ofTest(context.label()))
                .get()
                .at(run.tally.chains() + " chains", 0, 0);
        TryExecutionResult result = aTry.execute(parameters);
        if (!(result.throwable().orElse(null) instanceof MemoryMismatch failure)
                || WatchedProperty.isOfWrongThread(failure)) {
            return result;
        }
        run.shortest = failure;
        Heartbeat progress = Heartbeat.afterFailure("shrinking");
        MemoryMismatch shrunk = CallShrinker.shrink(failure, chain -> failureOf(aTry, chain), shorter -> {
            run.shortest = shorter;
            progress.at(shorter.calls().size() + " calls", 0, 0);
        });
        List<String> remarks = shrunk == failure
                ? List.of("// These calls did not fail again. Look for state that instances share.")
                : List.of();
        return TryExecutionResult.falsified(run.errorOf(shrunk, remarks, shrunk.getCause()));
    }

    /** A candidate that fails in a fixture, {@code boot()} or {@code close()} shows another bug, and is left out. */
    private static @Nullable MemoryMismatch failureOf(TryExecutor aTry, Chain chain) {
        StoreRepository.getCurrent().finishTry(CurrentTestDescriptor.get());
        try {
            return aTry.execute(List.of(chain)).throwable().orElse(null) instanceof MemoryMismatch failure
                    ? failure
                    : null;
        } catch (AssertionError | RuntimeException _) {
            return null;
        }
    }

    @Override
    public int aroundPropertyProximity() {
        return PROXIMITY;
    }

    @Override
    public int aroundTryProximity() {
        return PROXIMITY;
    }
}
