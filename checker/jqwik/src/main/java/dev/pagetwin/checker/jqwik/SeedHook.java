package dev.pagetwin.checker.jqwik;

import java.lang.reflect.Method;
import java.util.Optional;
import net.jqwik.api.FixedSeedMode;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.apiguardian.api.API;

/**
 * Sets the random seed of a jqwik property, and prints it before the property runs. If the property takes a chain, also
 * sets its number of tries. The values come from system properties ({@link TestOptions}), unless the {@code @Property}
 * annotation has its own.
 *
 * <p>The hook acts only on pagetwin's properties. jqwik loads this class as a service.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class SeedHook implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        Method test = context.targetMethod();
        if (!TestMethods.takesChain(test) && !TestMethods.takesSeed(test)) {
            return property.execute();
        }
        PropertyAttributes attributes = context.attributes();
        Optional<Integer> tries = TestOptions.tries();
        if (tries.isPresent() && TestMethods.takesChain(test) && !hasOwnTries(context)) {
            attributes.setTries(tries.get());
        }
        Optional<String> seed = TestOptions.seed().map(String::valueOf);
        if (attributes.seed().isEmpty()) {
            attributes.setSeed(seed.orElseGet(() -> seedOfJqwik(attributes, property)));
            // A project may configure jqwik to reject fixed seeds, so that nobody commits a test with a fixed seed.
            // The seed that was just set would look like a fixed seed to jqwik, so allow it.
            attributes.setWhenFixedSeed(FixedSeedMode.ALLOW);
        }
        attributes.seed().ifPresent(chosen -> ConsoleStatusLine.begin(context.label() + ", seed " + chosen));

        PropertyExecutionResult result = property.execute();
        if (result.status() == PropertyExecutionResult.Status.FAILED) {
            ChainStatistics.ofProperty().recordPropertyFailure();
        }
        return result;
    }

    private static boolean hasOwnTries(PropertyLifecycleContext context) {
        return context.findAnnotation(Property.class)
                .filter(annotation -> annotation.tries() != Property.TRIES_NOT_SET)
                .isPresent();
    }

    /**
     * Finds out which seed jqwik would choose. jqwik reveals its seed only after a run, so this runs the property with
     * zero tries.
     *
     * <p>We cannot just pick a seed ourselves. If the property failed last time, jqwik chooses the seed of that
     * failure, and tries the shrunk failing chain first. With any other seed, it would not try that chain.
     */
    @SuppressWarnings("nullness:argument") // setTries(null) restores jqwik's default.
    private static String seedOfJqwik(PropertyAttributes attributes, PropertyExecutor property) {
        Optional<Integer> tries = attributes.tries();
        attributes.setTries(0);
        // There is no seed if a @Provide method has thrown an exception. The real run will report that exception.
        String seed = property.execute().seed().orElse(Property.SEED_NOT_SET);
        attributes.setTries(tries.orElse(null));
        return seed;
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs inside the other hooks, except {@link ShrinkingHook}, so that they do not see the run with no tries. */
    @Override
    public int aroundPropertyProximity() {
        return 1000;
    }
}
