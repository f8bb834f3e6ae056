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
 * Lets jqwik search for one known bug, for the benchmark {@link ChainScore}. jqwik tries random chains of actions on a
 * {@link Twin}, which compares the faulty implementation with the specification. The bug is found when the two diverge.
 *
 * <p>This class is a jqwik test that launches itself:
 * <ol>
 *   <li>{@link #search} starts JUnit on this class.
 *   <li>jqwik calls {@link #followsTheSpecification} with one chain after another, and shrinks the first that fails.
 *   <li>{@link Recorder} saves the shrunk chain, which {@code search} then returns.
 * </ol>
 *
 * <p>jqwik creates the instance of the test itself, so these steps pass their data in static fields.
 */
final class ChainSearch {
    /**
     * The result of a search that has found its bug.
     *
     * @param tries how many random chains have run, including the one that failed
     * @param shrunkActions the text of each action of the failing chain, after shrinking
     */
    record Found(int tries, List<String> shrunkActions) {}

    // The input of the current search.
    private static SeededBug bug;
    private static String randomSeed;

    // Its result.
    private static int tries;
    private static boolean hasFailed;
    private static List<String> shrunkActions;

    ChainSearch() {}

    /** Searches for the bug. The result is empty if all chains pass. */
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

    /** Runs this class as a test, and discards what it prints, which would spoil the benchmark's table. */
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
        // After the first failure, jqwik calls this method only to shrink the chain. Those calls are not tries.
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
     * Wraps jqwik's whole search: sets the random seed before it, and saves the shrunk chain after it.
     *
     * <p>pagetwin has another such hook, {@code CounterexampleHook}, which would print a failing chain and shrink it
     * further. To prevent that, this hook sees the result before that one, and changes it to "aborted".
     */
    static final class Recorder implements AroundPropertyHook {
        /** A hook with a higher number sees the result earlier. {@code CounterexampleHook} has 100. */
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

        /** The shrunk chain, or the original chain if jqwik has not shrunk it. */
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
