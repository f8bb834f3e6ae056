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

/** Runs a property with jqwik's defaults on seeded bugs. Neither pagetwin's engine nor its minimiser takes part. */
public final class ChainScore {
    /**
     * jqwik would say for each property that it has no database. A logger keeps its level only while it is referenced.
     */
    private static final Logger JQWIK_LOG = Logger.getLogger("net.jqwik");

    // jqwik creates the test's instance, so its input and result must be static.
    private static SeededBug bug;
    private static String seed;
    private static int tries;
    private static boolean hasFailed;
    private static List<String> shrunk;

    ChainScore() {}

    /**
     * Prints a row for each bug and seed, and the totals.
     *
     * @param arguments seeds with commas between them; then how many bugs to draw with the first seed, or their ids
     */
    public static void main(String[] arguments) {
        JQWIK_LOG.setLevel(Level.WARNING);
        List<String> seeds = List.of(arguments[0].split(","));
        List<SeededBug> bugs = arguments[1].matches("\\d+")
                ? draw(Integer.parseInt(arguments[1]), Long.parseLong(seeds.get(0)))
                : Stream.of(arguments).skip(1).map(ChainScore::named).toList();
        List<Integer> lengths = new ArrayList<>();
        System.out.println("bug\tseed\tfailed in try\tactions\tshrunk chain");
        for (SeededBug tested : bugs) {
            for (String tried : seeds) {
                runProperty(tested, tried);
                if (hasFailed) {
                    lengths.add(shrunk.size());
                }
                String result = hasFailed ? tries + "\t" + shrunk.size() + "\t" + String.join("; ", shrunk) : "-\t-\t-";
                System.out.println(tested.id() + "\t" + tried + "\t" + result);
            }
        }
        Collections.sort(lengths);
        System.err.println("found " + lengths.size() + " of " + bugs.size() * seeds.size()
                + (lengths.isEmpty()
                        ? ""
                        : ", shrunk to a median of " + lengths.get(lengths.size() / 2) + " actions, and at most "
                                + Collections.max(lengths)));
        System.exit(lengths.isEmpty() ? 1 : 0);
    }

    /** The posted design of ADI has several bugs, so a failure there need not be the one that was drawn. */
    private static List<SeededBug> draw(int count, long drawSeed) {
        List<SeededBug> bugs = new ArrayList<>(SeededBugs.ALL);
        bugs.removeIf(candidate -> candidate.category().equals("adi"));
        Collections.shuffle(bugs, new Random(drawSeed));
        return bugs.stream().limit(count).toList();
    }

    private static SeededBug named(String id) {
        SeededBug named = SeededBugs.named(id);
        if (named == null) {
            System.err.println("chains.sh: found '" + id + "', expected a seeded bug; see pagetwin list bugs");
            System.exit(2);
        }
        return named;
    }

    private static void runProperty(SeededBug tested, String tried) {
        bug = tested;
        seed = tried;
        tries = 0;
        hasFailed = false;
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        // The line that each property prints would spoil the table.
        PrintStream table = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(ChainScore.class))
                                .configurationParameter("jqwik.database", "")
                                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                                .build(),
                        listener);
        System.setOut(table);
        listener.getSummary().getFailures().forEach(failure -> {
            throw new IllegalStateException(tested.id() + " has failed without a divergence", failure.getException());
        });
    }

    @Property
    @AddLifecycleHook(Recorder.class)
    void followsTheSpecification(@ForAll("chains") ActionChain<Twin> chain) {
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

    /** Takes the result before pagetwin's hooks would print it, or minimise it. */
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
                if (chain.finalState()
                        .filter(twin -> ((Twin) twin).divergence() != null)
                        .isEmpty()) {
                    return result;
                }
                shrunk = chain.transformations();
            }
            return result.mapToAborted(new TestAbortedException("recorded"));
        }

        @Override
        public int aroundPropertyProximity() {
            return 200;
        }
    }
}
