package dev.pagetwin.checker.bench.seeded;

import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.twin.Twin;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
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
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.opentest4j.TestAbortedException;

/**
 * A benchmark of jqwik's own search and shrinker, run by the script {@code chains.sh}. It measures how many seeded bugs
 * (deliberate mistakes in the implementation) jqwik finds without pagetwin's help, and how far it shrinks the failures.
 *
 * <p>A chain is jqwik's random sequence of actions. Each action runs on a {@link Twin}, which compares the faulty
 * implementation with the specification. A difference between the two is a <em>divergence</em>.
 *
 * <p>This class is both the main program and the jqwik test. For each bug and random seed, {@link #main} launches JUnit
 * on {@link #followsTheSpecification}, and {@link Recorder} collects the result.
 */
public final class ChainScore {
    /**
     * The logger on which {@link #main} silences jqwik's notice that it has no database. Without this field, the logger
     * could be garbage collected, and would lose its level.
     */
    private static final Logger JQWIK_LOG = Logger.getLogger("net.jqwik");

    // jqwik itself creates the instance of the test, so the test's input and result are passed in static fields.
    private static SeededBug bug;
    private static String seed;
    /** The number of random chains that have run, up to and including the first that failed. */
    private static int tries;

    private static boolean hasFailed;
    /** The text of each action of the shrunk chain. Valid only if {@link #hasFailed}. */
    private static List<String> shrunkActions;

    ChainScore() {}

    /**
     * Prints a row for each bug and seed, and the totals.
     *
     * @param arguments first the random seeds, such as {@code 1,2,3}. Then either the ids of the bugs, or a number of
     *     bugs to choose at random. That choice depends on the first seed
     */
    public static void main(String[] arguments) {
        JQWIK_LOG.setLevel(Level.WARNING);
        List<String> seeds = List.of(arguments[0].split(","));
        boolean givesBugCount = arguments[1].matches("\\d+");
        List<SeededBug> bugs = givesBugCount
                ? drawBugs(Integer.parseInt(arguments[1]), Long.parseLong(seeds.get(0)))
                : Stream.of(arguments).skip(1).map(ChainScore::bugNamed).toList();
        List<Integer> shrunkLengths = new ArrayList<>();
        System.out.println("bug\tseed\tfailed in try\tactions\tshrunk chain");
        for (SeededBug testedBug : bugs) {
            for (String testedSeed : seeds) {
                runProperty(testedBug, testedSeed);
                if (hasFailed) {
                    shrunkLengths.add(shrunkActions.size());
                }
                String result = hasFailed
                        ? tries + "\t" + shrunkActions.size() + "\t" + String.join("; ", shrunkActions)
                        : "-\t-\t-";
                System.out.println(testedBug.id() + "\t" + testedSeed + "\t" + result);
            }
        }
        System.err.println(totalsLine(shrunkLengths, bugs.size() * seeds.size()));
        System.exit(shrunkLengths.isEmpty() ? 1 : 0);
    }

    /** @param shrunkLengths the number of actions in the shrunk chain of each search that has found its bug */
    private static String totalsLine(List<Integer> shrunkLengths, int searches) {
        String found = "found " + shrunkLengths.size() + " of " + searches;
        if (shrunkLengths.isEmpty()) {
            return found;
        }
        List<Integer> sorted = shrunkLengths.stream().sorted().toList();
        int median = sorted.get(sorted.size() / 2);
        return found + ", shrunk to a median of " + median + " actions, and at most " + Collections.max(sorted);
    }

    /**
     * Chooses bugs at random. The bugs of ADI (memory tagging on SPARC) are left out. They are all in the same faulty
     * implementation, so a failure would not tell which of them was found.
     */
    private static List<SeededBug> drawBugs(int count, long drawSeed) {
        List<SeededBug> bugs = new ArrayList<>(SeededBugs.ALL);
        bugs.removeIf(candidate -> candidate.category().equals("adi"));
        Collections.shuffle(bugs, new Random(drawSeed));
        return bugs.stream().limit(count).toList();
    }

    private static SeededBug bugNamed(String id) {
        SeededBug named = SeededBugs.named(id);
        if (named == null) {
            System.err.println("chains.sh: found '" + id + "', expected a seeded bug; see pagetwin list bugs");
            System.exit(2);
        }
        return named;
    }

    /** Runs the property for one bug and seed, and leaves the result in the static fields. */
    private static void runProperty(SeededBug testedBug, String testedSeed) {
        bug = testedBug;
        seed = testedSeed;
        tries = 0;
        hasFailed = false;
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        // The line that each property prints would spoil the table.
        PrintStream realOut = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(ChainScore.class))
                                .configurationParameter("jqwik.database", "")
                                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                                .build(),
                        listener);
        System.setOut(realOut);
        // Recorder hides the expected failures from JUnit, so any failure that is left is an error.
        listener.getSummary().getFailures().forEach(failure -> {
            throw new IllegalStateException(
                    testedBug.id() + " has failed without a divergence", failure.getException());
        });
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
     * Sets the random seed, and saves the shrunk chain of a divergence. It then reports the property as aborted. If it
     * reported a failure, pagetwin's {@code CounterexampleHook} would print the chain and shrink it further.
     */
    static final class Recorder implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            context.attributes().setSeed(seed);
            PropertyExecutionResult result = property.execute();
            if (result.status() == PropertyExecutionResult.Status.FAILED) {
                FalsifiedSample sample = result.shrunkSample()
                        .map(FalsifiedSample.class::cast)
                        .or(result::originalSample)
                        .orElseThrow();
                ActionChain<?> chain = (ActionChain<?>) sample.parameters().get(0);
                boolean hasDiverged = chain.finalState()
                        .filter(twin -> ((Twin) twin).divergence() != null)
                        .isPresent();
                if (!hasDiverged) {
                    // Some other error, which runProperty will report.
                    return result;
                }
                shrunkActions = chain.transformations();
            }
            return result.mapToAborted(new TestAbortedException("recorded"));
        }

        /**
         * jqwik nests its hooks, with the highest value innermost. This hook must be inside {@code CounterexampleHook},
         * so that it sees the result first.
         */
        @Override
        public int aroundPropertyProximity() {
            return 200;
        }
    }
}
