package dev.pagetwin.checker.junit;

import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.twin.Run;
import dev.pagetwin.checker.twin.Twin;
import java.util.Objects;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finishes a divergence that jqwik has shrunk: minimises it, writes the counterexample, and names the file in the
 * property's failure. Leaves every other result alone. jqwik loads this class as a service, so a test need not name it.
 */
public final class CounterexampleHook implements AroundPropertyHook {
    private static final ThreadLocal<@Nullable PropertyLifecycleContext> PROPERTY = new ThreadLocal<>();

    /** Whether this thread runs a property. A chain from {@code sample()} may run elsewhere, without statistics. */
    static boolean inProperty() {
        return PROPERTY.get() != null;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PROPERTY.set(context);
        PropertyExecutionResult result = property.executeAndFinally(PROPERTY::remove);
        if (!(result.throwable().orElse(null) instanceof DivergenceError error)) {
            return result;
        }
        String name = context.containerClass().getName() + "."
                + context.targetMethod().getName();
        return result.mapToFailed(
                finish(error, name, Long.parseLong(result.seed().orElseThrow())));
    }

    private static AssertionError finish(DivergenceError error, String name, long seed) {
        Scenario s = error.scenario;
        Run again = Twin.run(s.preset().bounds(), s.design(), s.compare(), error.ops);
        if (!Objects.equals(error.divergence, again.divergence())) {
            return notRepeated(error);
        }
        RandomSearch.Found found = new RandomSearch.Found(s.preset(), error.ops, error.divergence);
        try {
            Counterexample cex = new Hunt(seed).chain(s.design(), s.compare(), found, s.allowed());
            return FailureReport.write(cex, s.design(), s.reports(), name);
        } catch (RuntimeException e) {
            // The divergence matters more than its file.
            return new AssertionError(error.getMessage() + "; no counterexample was written: " + e, e);
        }
    }

    private static AssertionError notRepeated(DivergenceError error) {
        return new AssertionError(
                error.getMessage() + "; no counterexample was written, since the same steps do not fail so again."
                        + " Does the design have static state, or does the property step the twin itself?",
                error);
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs inside the user's hooks, so that they see the finished failure. */
    @Override
    public int aroundPropertyProximity() {
        return 100;
    }
}
