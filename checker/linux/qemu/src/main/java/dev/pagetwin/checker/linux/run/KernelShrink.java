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
import java.nio.file.Path;

/**
 * The command {@code linux shrink} on a booted kernel. It takes a counterexample, which is a file with a failing
 * program of system calls, and removes calls while the failure stays the same. If a patch is under test, it also says
 * whether the base, the kernel without the patch, has that failure too.
 */
public record KernelShrink(KernelRun run) {
    /** The message of a PASS of {@link #shrink}. */
    public static final String SHRUNK = "the shrunk counterexample fails from the initial state";

    /**
     * Shrinks the failure of an input, and writes it under the name of {@code file}.
     *
     * @throws BadInput if the input has a behaviour change, or a regression while there is no base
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
        Replayer.Result replayed = new Replayer(run.runner(), run.base(), run.features()).replay(input, Code.NONE);
        if (replayed.failures().isEmpty()) {
            run.summary().add(new NothingToShrink(new ReplayedFile(input.name(), replayed.end(), replayed.message())));
            return;
        }
        Finding original = replayed.failures().get(0);
        run.context().progress().at("shrinking", /* steps= */ 0, /* max= */ 0);
        // With a base, the judge shrinks a failure while it finds out whether that is new.
        Judgement judgement = run.judge().judge(original, /* shrink= */ hasBase);
        Finding shrunk = judgement.finding();
        boolean judgeHasShrunk = hasBase
                && (judgement instanceof Judgement.New || original.failure().source() == Failure.Source.BASE);
        if (!judgeHasShrunk) {
            // The judge hardly shrinks a known bug, but here the user has asked for that. Accept any smaller program.
            shrunk = Shrinker.shrink(
                    run.runner(),
                    run.features(),
                    run.context().stop(),
                    original,
                    /* wanted= */ smaller -> true,
                    /* looksKnown= */ smaller -> false);
        }
        if (hasBase) {
            run.summary().note(Topic.BASE, describeBase(judgement));
        }
        writeShrunk(original, shrunk, judgement, file);
    }

    /** Says whether the base has a failure too, as a line of the summary. */
    private static String describeBase(Judgement judgement) {
        if (judgement instanceof Judgement.Known known) {
            return known.rule().text();
        }
        if (judgement instanceof Judgement.Unconfirmed unconfirmed) {
            return unconfirmed.why().text();
        }
        return "does not have this failure";
    }

    /** Writes the shrunk counterexample under the file name of {@code input}, and reports how many calls are left. */
    private void writeShrunk(Finding original, Finding shrunk, Judgement judgement, Path input) {
        FailureReporter failures = run.failureReporter().forBug(run.asBug(shrunk, judgement));
        boolean fromStdin = input.toString().equals("-");
        String name = fromStdin
                ? FailureReporter.baseFileName(shrunk) + Counterexamples.EXTENSION
                : String.valueOf(input.getFileName());
        Path output = failures.path(shrunk, name);
        ShrunkFile evidence = new ShrunkFile(
                output,
                shrunk.program().calls().size(),
                original.program().calls().size(),
                failures.write(shrunk, output));
        run.summary().add(evidence);
        if (evidence.written()) {
            run.summary().note(Topic.SHRUNK, evidence.message());
            run.summary().reportFile(output, failures.isWithheld(shrunk));
        }
    }
}
