package dev.pagetwin.checker.bench.seeded;

import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.twin.Twin;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.FalsifiedSample;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.ActionChain;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.opentest4j.TestAbortedException;

/**
 * A jqwik test that launches itself to search for one seeded bug. jqwik creates the test instance, so the data passes
 * through static fields.
 */
final class ChainSearch {
    /** {@code tries} counts the chains that have run, including the one that failed. */
    record Found(int tries, List<String> shrunkActions) {}

    private static SeededBug bug;
    private static String randomSeed;

    private static int tries;
    private static boolean hasFailed;
    private static List<String> shrunkActions;

    ChainSearch() {}

    static Optional<Found> search(SeededBug bug, String randomSeed) {
        ChainSearch.bug = bug;
        ChainSearch.randomSeed = randomSeed;
        tries = 0;
        hasFailed = false;
        List<TestExecutionSummary.Failure> errors = runJunitSilently().getFailures();
        // Recorder hides a divergence from JUnit, so any failure that JUnit sees is an error.
        if (!errors.isEmpty()) {
            throw new IllegalStateException(
                    bug.id() + " has failed without a divergence", errors.get(0).getException());
        }
        return hasFailed ? Optional.of(new Found(tries, shrunkActions)) : Optional.empty();
    }

    /** Discards the test's output, which would spoil the benchmark's table. */
    private static TestExecutionSummary runJunitSilently() {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(ChainSearch.class))
                .configurationParameter("jqwik.database", "")
                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                .build();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        PrintStream realOut = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        LauncherFactory.create().execute(request, listener);
        System.setOut(realOut);
        return listener.getSummary();
    }

    @Property
    @AddLifecycleHook(Recorder.class)
    void followsTheSpecification(@ForAll("chains") ActionChain<Twin> chain) {
        // After the first failure, jqwik only shrinks. Those calls are not tries.
        if (!hasFailed) {
            tries++;
        }
        try {
            chain.run();
        } finally {
            hasFailed |= chain.running() != ActionChain.RunningState.SUCCEEDED;
        }
    }

    @Provide
    Arbitrary<ActionChain<Twin>> chains() {
        return LockstepChains.of(bug);
    }

    /**
     * Sets the random seed, and saves the shrunk chain. Reports "aborted", so that {@code CounterexampleHook} does not
     * print the chain and shrink it further.
     */
    static final class Recorder implements AroundPropertyHook {
        /** A higher number sees the result earlier. {@code CounterexampleHook} has 100. */
        @Override
        public int aroundPropertyProximity() {
            return 200;
        }

        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            context.attributes().setSeed(randomSeed);
            PropertyExecutionResult result = property.execute();
            if (result.status() == PropertyExecutionResult.Status.FAILED) {
                ActionChain<?> chain = failingChain(result);
                if (!hasDiverged(chain)) {
                    // Some other error, which search() will report.
                    return result;
                }
                shrunkActions = chain.transformations();
            }
            return result.mapToAborted(new TestAbortedException("recorded"));
        }

        private static ActionChain<?> failingChain(PropertyExecutionResult result) {
            FalsifiedSample sample = result.shrunkSample()
                    .map(FalsifiedSample.class::cast)
                    .or(result::originalSample)
                    .orElseThrow();
            return (ActionChain<?>) sample.parameters().get(0);
        }

        private static boolean hasDiverged(ActionChain<?> chain) {
            return chain.finalState()
                    .filter(twin -> ((Twin) twin).divergence() != null)
                    .isPresent();
        }
    }
}
