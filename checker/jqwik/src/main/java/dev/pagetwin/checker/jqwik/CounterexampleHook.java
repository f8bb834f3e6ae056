package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.FalsifiedSample;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;
import org.apiguardian.api.API;

/**
 * Fails a property that has tested too little, and turns a divergence into a minimised counterexample file. jqwik finds
 * the hook with {@code ServiceLoader}, so a test need not name it.
 */
@API(status = API.Status.INTERNAL, since = "1.0")
public final class CounterexampleHook implements AroundPropertyHook, AroundTryHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        ChainStatistics statistics = ChainStatistics.ofProperty();
        PropertyExecutionResult result =
                ScopedValue.where(ChainStatistics.CURRENT, statistics).call(property::execute);
        statistics.publishToJqwik();
        return result.status() == PropertyExecutionResult.Status.SUCCESSFUL
                ? failIfTooLittleWasTested(result, statistics)
                : improveFailure(result, context, statistics);
    }

    /** A chain parameter on which no try calls {@code run()} will fail the property. */
    @Override
    public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) {
        TryExecutionResult result = aTry.execute(parameters);
        if (parameters.stream().anyMatch(LockstepChain.class::isInstance)) {
            ChainStatistics.current().requirements().recordTry(parameters);
        }
        return result;
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /**
     * Runs inside the user's own hooks, so that they see the minimised failure. A higher number is closer to the
     * property.
     */
    @Override
    public int aroundPropertyProximity() {
        return 100;
    }

    private static PropertyExecutionResult failIfTooLittleWasTested(
            PropertyExecutionResult result, ChainStatistics statistics) {
        Gaps untested = new Gaps("coverage", statistics.unmetRequirements());
        TestResult verdict = ModelVerdicts.judge(untested);
        if (!verdict.isInconclusive()) {
            return result;
        }
        List<String> message = new ArrayList<>(List.of(verdict.text()));
        message.addAll(statistics.requirements().adviceOnUntestedCode());
        return result.mapToFailed(String.join(System.lineSeparator(), message));
    }

    private static PropertyExecutionResult improveFailure(
            PropertyExecutionResult result, PropertyLifecycleContext context, ChainStatistics statistics) {
        Throwable thrown = result.throwable().orElse(null);
        if (thrown == null) {
            return result;
        }
        // A hang or a crash at boot, for example, cannot be shrunk.
        if (thrown instanceof UnshrunkFailure failure) {
            return result.mapToFailed(new JunitCheck(context.label(), statistics.reportDirectory()).errorOf(failure));
        }
        DivergenceError error = divergenceAmongCauses(thrown)
                .or(() -> divergenceOfFailedChain(result))
                .orElse(null);
        if (error == null) {
            return result;
        }
        String propertyName = context.containerClass().getName() + "."
                + context.targetMethod().getName();
        long seed = Long.parseLong(result.seed().orElseThrow());
        AssertionError reported = new Reporter(error, propertyName, seed).minimiseAndReport();
        if (thrown != error) {
            // The test has wrapped or replaced the divergence's error. Keep the test's error visible too.
            reported.addSuppressed(thrown);
        }
        return result.mapToFailed(reported);
    }

    private static Optional<DivergenceError> divergenceAmongCauses(Throwable thrown) {
        // The set guards against a cycle of causes.
        Set<Throwable> seen = new HashSet<>();
        for (Throwable cause = thrown; cause != null && !seen.contains(cause); cause = cause.getCause()) {
            if (cause instanceof DivergenceError error) {
                return Optional.of(error);
            }
            seen.add(cause);
        }
        return Optional.empty();
    }

    /**
     * Needed if an assertion library has thrown its own error, which keeps only the text of the
     * {@link DivergenceError}.
     */
    private static Optional<DivergenceError> divergenceOfFailedChain(PropertyExecutionResult result) {
        // There is no shrunk sample if jqwik has not shrunk the parameters.
        Optional<FalsifiedSample> sample =
                result.shrunkSample().map(FalsifiedSample.class::cast).or(result::originalSample);
        for (Object parameter : sample.map(FalsifiedSample::parameters).orElse(List.of())) {
            if (parameter instanceof LockstepChain chain && chain.divergence() != null) {
                return Optional.ofNullable(chain.divergence());
            }
        }
        return Optional.empty();
    }

    private static final class Reporter {
        private final DivergenceError error;

        private final ChainSetup setup;

        private final String propertyName;
        private final long seed;

        Reporter(DivergenceError error, String propertyName, long seed) {
            this.error = error;
            this.setup = error.setup;
            this.propertyName = propertyName;
            this.seed = seed;
        }

        /**
         * A counterexample is useful only if it fails when it is replayed. So no file is written unless the steps fail
         * again, both before and after they are minimised.
         */
        AssertionError minimiseAndReport() {
            FailureIdentity failure = FailureIdentity.of(error.divergence);
            try {
                if (!failsAgain(setup, error.ops, failure)) {
                    return reportNotReproduced();
                }
                Counterexample cex = minimise();
                // Minimising may also have made the machine smaller.
                ChainSetup smallerSetup = setup.withPreset(setup.preset().withBounds(cex.bounds()));
                if (!failsAgain(smallerSetup, cex.ops(), FailureIdentity.of(cex.divergence()))) {
                    return reportNotReproduced();
                }
                return writeAndReport(cex);
            } catch (ReferenceBug e) {
                return reportReferenceBug(e);
            } catch (DesignException | RuntimeException e) {
                // Still report the divergence, even though its file could not be made.
                return new AssertionError(error.getMessage() + "; no counterexample was written: " + e, e);
            }
        }

        /**
         * The user's classes are loaded anew, as {@code pagetwin replay} will load them, so that no static state of
         * earlier chains is left.
         */
        private static boolean failsAgain(ChainSetup setup, List<Op> ops, FailureIdentity failure)
                throws DesignException {
            Design fresh = setup.design() instanceof UserDesign own
                    ? UserDesign.load(own.fullName(), own.classpath())
                    : setup.design();
            Run replay = Run.of(setup.preset().bounds(), fresh, setup.compare(), ops);
            return failure.matches(replay.divergence());
        }

        private Counterexample minimise() {
            Heartbeat progress = Heartbeat.afterFailure("minimising the failure of " + propertyName);
            RandomSearch.FailingRun found = new RandomSearch.FailingRun(setup.preset(), error.ops, error.divergence);
            // The shrinker may use the steps that the test allows. But the user's own actions may have taken other
            // steps, so it may also use any step of the failing run.
            Predicate<Op> isInFailingRun = Set.copyOf(error.ops)::contains;
            Predicate<Op> allowed = setup.allowed().or(isInFailingRun);
            return new RandomFailureShrinker(seed, progress)
                    .shrinkJqwikFailure(setup.design(), setup.compare(), found, allowed);
        }

        private AssertionError writeAndReport(Counterexample cex) {
            List<String> message = new ArrayList<>(List.of(setup.design().name() + ": " + FailureSentence.of(cex)));
            message.addAll(FailureReport.write(cex, setup.design(), setup.reports()));
            List<String> details = new ArrayList<>(describeChain());
            details.add("Found with @Property(seed = \"" + seed + "\").");
            return DetailedFailure.error(message, details);
        }

        /** Empty if the failing run came from pagetwin's own random search. */
        private List<String> describeChain() {
            if (error.actions.isEmpty()) {
                return List.of();
            }
            List<String> lines = new ArrayList<>();
            lines.add("jqwik's chain, in " + setup.preset().name() + ":");
            error.actions.forEach(action -> lines.add("  " + action));
            lines.add("The steps above are its " + Phrases.count(error.ops.size(), "step") + ", shrunk further.");
            return lines;
        }

        /**
         * Reports a failure that pagetwin's own reference implementation has too, so that the user's design is not to
         * blame. The steps are minimised again, this time on the reference.
         */
        private AssertionError reportReferenceBug(ReferenceBug bug) {
            ChainSetup referenceSetup = new ChainSetup(
                    Designs.reference(),
                    setup.preset().withBounds(bug.bounds()),
                    Compare.STATE,
                    setup.allowed(),
                    setup.reports());
            DivergenceError referenceError = new DivergenceError(
                    referenceSetup, bug.run().ops(), bug.run().failure(), error.actions);
            AssertionError report = new Reporter(referenceError, propertyName, seed).minimiseAndReport();
            return new AssertionError(
                    bug.getMessage() + System.lineSeparator() + report.getMessage(), report.getCause());
        }

        private AssertionError reportNotReproduced() {
            return new AssertionError(
                    error.getMessage() + "; no counterexample was written, since the same steps do not fail so again."
                            + " Does the design have static state?",
                    error);
        }
    }
}
