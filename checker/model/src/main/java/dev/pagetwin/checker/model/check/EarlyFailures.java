package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Turns an exception that ends a check early into a FAIL with a counterexample file. The steps of a
 * {@link ReferenceBug} are shrunk as usual, and those of an {@link UnshrunkFailure} are written as they are.
 */
public final class EarlyFailures {
    /** A counterexample file must name a preset, but these exceptions carry only bounds. */
    private static final String PLACEHOLDER_NAME = "machine";

    private EarlyFailures() {}

    public static RunResult runAndReport(Supplier<RunResult> check, FailureWriter writer, RunContext context) {
        try {
            try {
                return check.get();
            } catch (ReferenceBug bug) {
                // Shrinking may itself throw an UnshrunkFailure, hence the outer try.
                return shrinkAndReport(bug, writer, context);
            }
        } catch (UnshrunkFailure failure) {
            return reportUnshrunk(failure, context);
        }
    }

    private static RunResult shrinkAndReport(ReferenceBug bug, FailureWriter writer, RunContext context) {
        // The shrinker needs a preset.
        Preset preset =
                Preset.withAllOperations(PLACEHOLDER_NAME, /* description= */ "the bounds of a failure", bug.bounds());
        RandomSearch.FailingRun found =
                new RandomSearch.FailingRun(preset, bug.run().ops(), bug.run().failure());
        Counterexample cex = Watchdog.watch(() -> new RandomFailureShrinker(context.seed(), context.stop())
                .shrink(Designs.reference(), Compare.STATE, found));
        TestResult result = writer.write(cex, Designs.reference(), Wrap.words("", String.valueOf(bug.getMessage())));
        return resultOf(result, cex);
    }

    /** The steps are not run again, so the report cannot show the machine's states. */
    public static RunResult reportUnshrunk(UnshrunkFailure failure, RunContext context) {
        Run run = failure.run();
        String reason = String.valueOf(failure.getMessage());
        Counterexample cex = Counterexample.ofFailingRun(
                        /* id= */ PLACEHOLDER_NAME,
                        DesignField.of(failure.design()),
                        /* preset= */ PLACEHOLDER_NAME,
                        failure.bounds(),
                        failure.compare(),
                        run,
                        new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED),
                        /* source= */ "seed " + context.seed())
                .withDescription(List.of(reason), /* newWhy= */ "")
                .withIdFromSteps();
        Path file = CexOutput.fileIn(context.out(), cex);
        List<String> lines = new ArrayList<>(List.of(
                "The last of " + Phrases.count(run.ops().size(), "step") + ", which are not shrunk: "
                        + OpText.of(run.ops().getLast()),
                reason));
        TestResult result = FailureResults.resultWithoutFile(cex);
        if (context.tryWrite(() -> CexOutput.write(file, cex))) {
            lines.add(FailureAdvice.replayLine(cex, failure.design(), file));
            result = result.withCounterexample(file).withLocation(Locations.of(cex, file.toString()));
        } else {
            // The file could not be written, so print its text instead.
            lines.add(Counterexamples.print(cex));
        }
        return resultOf(result.withDetail(String.join("\n", lines)), cex);
    }

    private static RunResult resultOf(TestResult failure, Counterexample cex) {
        String conclusion = cex.design() + " " + cex.divergence().brief() + " in "
                + Phrases.count(cex.steps().size(), "step") + "; see " + FailureResults.fileName(failure, cex);
        return new RunResult(
                List.of(failure),
                /* summary= */ List.of("the check ended at this failure"),
                conclusion,
                /* json= */ null,
                /* html= */ null);
    }
}
