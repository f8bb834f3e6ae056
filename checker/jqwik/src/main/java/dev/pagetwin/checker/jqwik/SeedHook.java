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
 * Applies the {@link TestOptions} to a property that takes chains or the seed of a search, and prints its seed before
 * it runs. A seed or a number of tries in the property's own annotation stays. jqwik loads this class as a service.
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
            // A project may tell jqwik to reject seeds that are fixed in its sources. This seed is not one of those.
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
     * zero tries. A seed of our own would not do: after a failure, jqwik begins with the shrunk chain only if the seed
     * is still that of the failure.
     */
    @SuppressWarnings("nullness:argument") // setTries(null) restores jqwik's default.
    private static String seedOfJqwik(PropertyAttributes attributes, PropertyExecutor property) {
        Optional<Integer> tries = attributes.tries();
        attributes.setTries(0);
        // There is no seed if a provider has thrown. The real run reports that error.
        String seed = property.execute().seed().orElse(Property.SEED_NOT_SET);
        attributes.setTries(tries.orElse(null));
        return seed;
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs inside all other hooks, so that none of them sees the run with no tries. */
    @Override
    public int aroundPropertyProximity() {
        return 1000;
    }
}
