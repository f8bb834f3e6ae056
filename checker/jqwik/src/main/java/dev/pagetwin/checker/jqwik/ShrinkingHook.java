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
 * Adds two rules to jqwik's shrinking of a property that runs chains. A try is one execution of the property, whether
 * on a new sample or on a shrunk candidate. jqwik loads this class as a service, so a test need not name it.
 *
 * <ul>
 *   <li>Shrinking must keep the same failure. jqwik compares only an error's class and its line in the property, and
 *       these are the same for all failures of a chain. So this hook reports a candidate that fails in another way as
 *       passed.
 *   <li>Nothing may run after the property has ended. When its time for shrinking is up, jqwik gives the verdict, but
 *       leaves the shrinking thread running. So this hook waits for the current try, and refuses later tries.
 * </ul>
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class ShrinkingHook implements AroundPropertyHook, AroundTryHook {
    /**
     * The running properties, by their test instance. A try that finds no entry knows that its property has ended,
     * which jqwik's own {@code Store} could not tell it.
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

    /** The tries of one property. */
    private static final class Tries {
        private final ChainStatistics statistics;
        private @Nullable TryFailure firstFailure;
        private volatile boolean shrinksChains;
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
                shrinksChains = true;
            }
            // A different failure counts as a pass. If it counted as invalid, jqwik would go on to shrink the
            // candidate.
            return failure.equals(firstFailure) ? result : TryExecutionResult.satisfied();
        }

        /**
         * Executes a try, and turns an exception from a user's hook into a result. jqwik would do that only outside all
         * hooks, where this class could not compare the failure.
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
            if (shrinksChains) {
                awaitCurrentTry();
            }
        }

        /** Blocks until the current try has ended, since {@link #run} holds the same monitor. */
        private synchronized void awaitCurrentTry() {
            shrinksChains = false;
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

    /** Runs inside all other hooks, so that the last try has ended before one of them cleans up or minimises. */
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
