package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.jqwik.LockstepChains;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.RandomCheck;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Twin;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.state.ActionChain;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** The two default tests of the reference. Each takes its usual steps, but ends at its first failure and shrinks nothing. */
public enum MutantDetector {
    /** The README's jqwik property. */
    PROPERTY,
    /** {@code pagetwin check} without options. */
    CHECK;

    /**
     * Tests the implementation of this class loader. Arguments and result are JDK types, since the caller has another loader.
     *
     * @param out the directory for a counterexample
     * @return the name of a {@link MutantResult}
     */
    public static String run(String detector, Path out) {
        try {
            return (valueOf(detector) == PROPERTY ? property() : check(out)).name();
        } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError e) {
            return crashed(e).name();
        }
    }

    private static MutantResult crashed(Throwable exception) {
        System.err.println("mutation: the run ended with " + exception);
        return MutantResult.EXCEPTION;
    }

    private static MutantResult check(Path out) {
        AtomicBoolean shrinking = new AtomicBoolean();
        Progress progress = (activity, done, total) -> {
            MutantWorker.madeProgress();
            if (activity.startsWith("shrinking")) {
                shrinking.set(true);
            }
        };
        RunContext context = new RunContext(
                Budget.DEFAULT,
                SearchSettings.DEFAULT_SEED,
                null,
                out,
                /* html= */ false,
                progress,
                shrinking::get,
                Baseline.NONE,
                System.err::println);
        DesignTarget target =
                new DesignTarget(null, Designs.compare(Designs.reference()), RandomCheck.Settings.DEFAULT, null);
        // A check begins with these files too, but would go on to its whole search after one has failed.
        for (Path file : CexFiles.below(Counterexamples.directory())) {
            if (has(target.replay(List.of(file), context), Verdict.FAIL)) {
                return MutantResult.FAIL_IN_REPLAY;
            }
        }
        RunResult result = target.check(context);
        if (has(result, Verdict.FAIL)) {
            return MutantResult.FAIL;
        }
        return has(result, Verdict.INCONCLUSIVE) ? MutantResult.INCONCLUSIVE : MutantResult.PASS;
    }

    private static boolean has(RunResult result, Verdict verdict) {
        return result.tests().stream().anyMatch(test -> test.verdict() == verdict);
    }

    private static MutantResult property() {
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(DefaultProperty.class))
                // With a database, jqwik would begin with the failure of the previous mutant.
                .configurationParameter("jqwik.database", "")
                .build();
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request, listener);
        TestExecutionSummary summary = listener.getSummary();
        if (summary.getFailures().isEmpty()) {
            return summary.getTestsSucceededCount() == 1 ? MutantResult.PASS : MutantResult.INCONCLUSIVE;
        }
        Throwable failure = summary.getFailures().get(0).getException();
        return failure instanceof AssertionError ? MutantResult.FAIL : crashed(failure);
    }

    static final class DefaultProperty {
        @Property(seed = "1", shrinking = ShrinkingMode.OFF)
        void followsTheSpecification(@ForAll("chains") ActionChain<Twin> chain) {
            MutantWorker.madeProgress();
            try {
                chain.run();
            } catch (AssertionError divergence) {
                // pagetwin's hook would minimise a divergence that it finds among the causes.
                throw new AssertionError(divergence.getMessage());
            }
        }

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return LockstepChains.of(Designs.reference().name());
        }
    }
}
