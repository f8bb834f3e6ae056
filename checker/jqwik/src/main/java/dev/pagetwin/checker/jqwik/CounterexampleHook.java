package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.explain.Hunt;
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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finishes a divergence: minimises the steps of the chain that jqwik has shrunk, writes the counterexample, and names
 * the file in the property's failure. Also fails a property that has tested too little. jqwik loads this class as a
 * service, so a test need not name it.
 */
@API(status = API.Status.INTERNAL, since = "1.0")
public final class CounterexampleHook implements AroundPropertyHook, AroundTryHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        ChainStatistics statistics = ChainStatistics.ofProperty();
        ChainStatistics.CURRENT.set(statistics);
        PropertyExecutionResult result = property.executeAndFinally(ChainStatistics.CURRENT::remove);
        statistics.publish();
        if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL) {
            TestResult coverage = ModelVerdicts.judge(new Gaps("coverage", statistics.gaps()));
            if (!coverage.isInconclusive()) {
                return result;
            }
            List<String> message = new ArrayList<>(List.of(coverage.text()));
            message.addAll(statistics.remedies());
            return result.mapToFailed(String.join(System.lineSeparator(), message));
        }
        Throwable thrown = result.throwable().orElse(null);
        if (thrown instanceof UnshrunkFailure failure) {
            return result.mapToFailed(new JunitCheck(context.label(), statistics.reports()).errorOf(failure));
        }
        DivergenceError error = divergenceIn(result);
        if (thrown == null || error == null) {
            return result;
        }
        String name = context.containerClass().getName() + "."
                + context.targetMethod().getName();
        AssertionError finished =
                finish(error, name, Long.parseLong(result.seed().orElseThrow()));
        if (thrown != error) {
            finished.addSuppressed(thrown);
        }
        return result.mapToFailed(finished);
    }

    @Override
    public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) {
        TryExecutionResult result = aTry.execute(parameters);
        if (parameters.stream().anyMatch(LockstepChain.class::isInstance)) {
            ChainStatistics.current().tried(parameters);
        }
        return result;
    }

    private static @Nullable DivergenceError divergenceIn(PropertyExecutionResult result) {
        Throwable thrown = result.throwable().orElse(null);
        Set<Throwable> seen = new HashSet<>();
        for (Throwable cause = thrown; cause != null && seen.add(cause); cause = cause.getCause()) {
            if (cause instanceof DivergenceError error) {
                return error;
            }
        }
        // An assertion library may have put only the text of the error into its own.
        Optional<FalsifiedSample> sample =
                result.shrunkSample().map(FalsifiedSample.class::cast).or(result::originalSample);
        for (Object parameter : sample.map(FalsifiedSample::parameters).orElse(List.of())) {
            if (parameter instanceof LockstepChain chain && chain.divergence() != null) {
                return chain.divergence();
            }
        }
        return null;
    }

    private static AssertionError finish(DivergenceError error, String name, long seed) {
        ChainSetup setup = error.setup;
        FailureIdentity failure = FailureIdentity.of(error.divergence);
        try {
            if (!repeats(setup, error.ops, failure)) {
                return notRepeated(error);
            }
            Heartbeat progress = Heartbeat.start("minimising the failure of " + name);
            RandomSearch.Found found = new RandomSearch.Found(setup.preset(), error.ops, error.divergence);
            // The steps of a user's own action are not restricted.
            Predicate<Op> allowed = setup.allowed().or(Set.copyOf(error.ops)::contains);
            Counterexample cex = new Hunt(seed, progress).chain(setup.design(), setup.compare(), found, allowed);
            return repeats(
                            setup.in(setup.preset().withBounds(cex.bounds())),
                            cex.ops(),
                            FailureIdentity.of(cex.divergence()))
                    ? report(cex, error, seed)
                    : notRepeated(error);
        } catch (ReferenceBug e) {
            return ofReference(error, e, name, seed);
        } catch (DesignException | RuntimeException e) {
            // The divergence matters more than its file.
            return new AssertionError(error.getMessage() + "; no counterexample was written: " + e, e);
        }
    }

    private static AssertionError report(Counterexample cex, DivergenceError error, long seed) {
        ChainSetup setup = error.setup;
        List<String> message = new ArrayList<>(List.of(setup.design().name() + ": " + FailureSentence.of(cex)));
        message.addAll(FailureReport.write(cex, setup.design(), setup.reports()));
        List<String> details = new ArrayList<>(actions(error));
        details.add("Found with @Property(seed = \"" + seed + "\").");
        return DetailedFailure.error(message, details);
    }

    private static List<String> actions(DivergenceError error) {
        if (error.actions.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add("jqwik's chain, in " + error.setup.preset().name() + ":");
        error.actions.forEach(action -> lines.add("  " + action));
        lines.add("The steps above are its " + Phrases.count(error.ops.size(), "step") + ", shrunk further.");
        return lines;
    }

    /** Loads the user's classes again, as replay will, so that earlier chains have left nothing in them. */
    private static boolean repeats(ChainSetup setup, List<Op> ops, FailureIdentity failure) throws DesignException {
        Design fresh = setup.design() instanceof UserDesign own
                ? UserDesign.load(own.fullName(), own.classpath())
                : setup.design();
        return failure.keeps(
                Run.of(setup.preset().bounds(), fresh, setup.compare(), ops).divergence());
    }

    /** Reports a bug of the reference as such, with a counterexample that needs no other design. */
    private static AssertionError ofReference(DivergenceError error, ReferenceBug bug, String name, long seed) {
        ChainSetup setup = error.setup;
        ChainSetup reference = new ChainSetup(
                Designs.reference(),
                setup.preset().withBounds(bug.bounds()),
                Compare.STATE,
                setup.allowed(),
                setup.reports());
        AssertionError report =
                finish(new DivergenceError(reference, bug.run().ops(), bug.run().failure(), error.actions), name, seed);
        return new AssertionError(bug.getMessage() + System.lineSeparator() + report.getMessage(), report.getCause());
    }

    private static AssertionError notRepeated(DivergenceError error) {
        return new AssertionError(
                error.getMessage() + "; no counterexample was written, since the same steps do not fail so again."
                        + " Does the design have static state?",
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
