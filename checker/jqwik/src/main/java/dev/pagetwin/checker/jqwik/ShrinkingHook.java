package dev.pagetwin.checker.jqwik;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.opentest4j.TestAbortedException;

/**
 * Corrects two things in the way jqwik shrinks a failing chain.
 *
 * <ul>
 *   <li>Shrinking must not drift to another bug. jqwik tells failures apart only by the error's class and the line of
 *       the property that threw it. Both are the same for every divergence from the specification. So if a candidate
 *       fails in another way than the original chain, this hook reports that the candidate has passed.
 *   <li>No try may run after the property has ended. When shrinking times out, jqwik ends the property, but leaves the
 *       shrinking thread running. So this hook waits for the current try, and refuses later tries.
 * </ul>
 *
 * <p>jqwik loads this class as a service, so a test need not name it.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class ShrinkingHook implements AroundPropertyHook, AroundTryHook {
    /**
     * Keyed by the property's instance of the test class. The entry is removed when the property ends, so a late try
     * finds none. jqwik's own {@code Store} cannot detect a late try.
     */
    private static final Map<Object, Tries> RUNNING = Collections.synchronizedMap(new IdentityHashMap<>());

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        Tries tries = new Tries(ChainStatistics.ofProperty());
        RUNNING.put(context.testInstance(), tries);
        try {
            return property.execute();
        } finally {
            RUNNING.remove(context.testInstance());
            tries.end();
        }
    }

    /** @throws Error if the property has ended */
    @Override
    public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) {
        Tries tries = RUNNING.get(context.testInstance());
        if (tries == null) {
            throw new PropertyEnded();
        }
        return tries.run(aTry, parameters);
    }

    private static final class Tries {
        private final ChainStatistics statistics;

        private @Nullable TryFailure firstFailure;

        /** Whether a chain has failed, so that jqwik's shrinking thread may be running. */
        private volatile boolean isShrinking;

        private volatile boolean hasEnded;

        Tries(ChainStatistics statistics) {
            this.statistics = statistics;
        }

        synchronized TryExecutionResult run(TryExecutor aTry, List<Object> parameters) {
            if (hasEnded) {
                throw new PropertyEnded();
            }
            TryExecutionResult result = execute(aTry, parameters);
            boolean usesChains = statistics.hasStartedARun();
            if (!result.isFalsified() || !usesChains) {
                return result;
            }
            TryFailure failure = TryFailure.of(result.throwable().orElse(null), parameters);
            if (firstFailure == null) {
                firstFailure = failure;
                isShrinking = true;
            }
            if (failure.equals(firstFailure)) {
                return result;
            }
            // Report a different failure as passed ("satisfied"). jqwik's third kind of result, "invalid", would not
            // do, because jqwik goes on to shrink an invalid candidate.
            return TryExecutionResult.satisfied();
        }

        /**
         * Executes a try, and turns an exception from a user's hook into a result. jqwik does that too, but only after
         * all hooks have returned. That is too late for {@link #run} to compare the failure with the first failure.
         */
        private static TryExecutionResult execute(TryExecutor aTry, List<Object> parameters) {
            try {
                return aTry.execute(parameters);
            } catch (TestAbortedException e) {
                return TryExecutionResult.invalid(e);
            } catch (AssertionError | Exception e) {
                return TryExecutionResult.falsified(e);
            }
        }

        void end() {
            hasEnded = true;
            if (isShrinking) {
                awaitCurrentTry();
            }
        }

        /** Blocks until the current try has ended: {@link #run} holds this object's lock for the whole try. */
        private synchronized void awaitCurrentTry() {
            isShrinking = false;
        }
    }

    /**
     * Ends the shrinking thread once nobody reads its result. This is an Error, since jqwik would catch an exception
     * and go on.
     */
    private static final class PropertyEnded extends Error {
        private static final long serialVersionUID = 1;
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs inside all other hooks, so that the last try has ended before any other hook handles the result. */
    @Override
    public int aroundPropertyProximity() {
        return Integer.MAX_VALUE;
    }

    /** Runs outside all other hooks, so that a late try does not run {@code @BeforeTry} methods either. */
    @Override
    public int aroundTryProximity() {
        return Integer.MIN_VALUE;
    }
}
