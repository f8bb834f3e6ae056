package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.Shrinker;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.NothingToShrink;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ShrunkFile;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.CexOutput;
import java.nio.file.Path;

/** {@code linux shrink} on a booted kernel. With a patch, it also says whether the base has the failure. */
public record KernelShrink(KernelRun run) {
    public static final String SHRUNK = "the shrunk counterexample fails from the initial state";

    /**
     * The output is named after {@code file}, unless that is {@code -}.
     *
     * @throws BadInput if the input records no failure, but only an allowed difference from the base; or if it records
     *     a regression against the base, and there is no base
     */
    public void shrink(KernelInput.Calls input, Path file) {
        boolean hasBase = run.base() != null;
        Failure recorded = input.recordedFailure();
        if (recorded.kind() == Failure.Kind.CHANGE) {
            throw new BadInput(input.name() + ": records a behaviour change, and this needs a failure");
        }
        if (recorded.kind() == Failure.Kind.REGRESSION && !hasBase) {
            throw new BadInput(input.name() + ": a regression needs --tree and --patch, to compare with the base");
        }
        Replayer.Result replayed =
                new Replayer(run.runner(), run.base(), run.features()).replay(input, /* wanted= */ Code.NONE);
        if (replayed.failures().isEmpty()) {
            run.summary().add(new NothingToShrink(new ReplayedFile(input.name(), replayed.end(), replayed.message())));
            return;
        }
        Finding original = replayed.failures().get(0);
        run.context().progress().at("shrinking", /* steps= */ 0, /* max= */ 0);
        // With a base, the judge also shrinks the program on the way.
        Judgement judgement = run.judge().judge(original, /* shrink= */ hasBase);
        Finding shrunk = judgement.finding();
        // The judge shrinks well only a new failure, or one that shows only in a comparison with the base.
        boolean judgeHasShrunk = hasBase
                && (judgement instanceof Judgement.New || original.failure().source() == Failure.Source.BASE);
        if (!judgeHasShrunk) {
            // Shrink with full effort, even if the bug is known, and accept any smaller program that still fails.
            shrunk = Shrinker.shrink(
                    run.runner(),
                    run.features(),
                    run.context().stop(),
                    original,
                    /* isAcceptable= */ _ -> true,
                    /* looksKnown= */ _ -> false);
        }
        if (hasBase) {
            run.summary().note(Topic.BASE, describeBase(judgement));
        }
        writeShrunk(original, shrunk, judgement, file);
    }

    private static String describeBase(Judgement judgement) {
        return switch (judgement) {
            case Judgement.Known known -> known.rule().text();
            case Judgement.Unconfirmed unconfirmed -> unconfirmed.why().text();
            case Judgement.New _ -> "does not have this failure";
        };
    }

    private void writeShrunk(Finding original, Finding shrunk, Judgement judgement, Path inputFile) {
        FailureReporter reporter = run.failureReporter();
        // The file goes to a private directory if the failure may be a security bug.
        boolean withheld = reporter.exposureOf(run.asBug(shrunk, judgement)).withholds(shrunk);
        boolean fromStdin = inputFile.toString().equals("-");
        String name = fromStdin
                ? FailureReporter.fileNameStem(shrunk) + Counterexamples.EXTENSION
                : CexOutput.nameOfShrunk(inputFile, reporter.directory(withheld));
        Path output = reporter.path(name, withheld);
        ShrunkFile evidence = new ShrunkFile(
                output,
                shrunk.program().calls().size(),
                original.program().calls().size(),
                reporter.writeCounterexample(shrunk, output, withheld));
        run.summary().add(evidence);
        if (evidence.written()) {
            run.summary().note(Topic.SHRUNK, evidence.message());
            run.summary().noteWrittenFile(output, withheld);
        }
    }
}
