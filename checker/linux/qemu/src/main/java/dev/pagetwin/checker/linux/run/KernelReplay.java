package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.Shrinker;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.NothingToShrink;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedChange;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ShrunkFile;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The commands {@code replay} and {@code shrink}. */
public final class KernelReplay {
    /** The message of a PASS of {@link #shrink}. */
    public static final String SHRUNK = "the shrunk counterexample fails from the initial state";

    private final KernelRun run;
    private final RunContext context;
    private final KernelSummary summary;
    private final Runner runner;
    private final @Nullable Runner base;
    private final Replayer replayer;

    public KernelReplay(KernelRun run) {
        this.run = run;
        this.context = run.context();
        this.summary = run.summary();
        this.runner = run.runner();
        this.base = run.base();
        this.replayer = new Replayer(runner, base, run.features());
    }

    /** Replays each input. If {@code strict}, a recorded behaviour change fails if the two kernels still differ. */
    public void replay(List<KernelInput> inputs, boolean strict, Debugger debugger) {
        OverallProgress.stage(context, 1);
        List<Finding> ofBase = new ArrayList<>();
        for (int i = 0; i < inputs.size() && !context.stop().requested(); i++) {
            context.progress().at("replaying", i, inputs.size());
            ofBase.addAll(replayInput(inputs.get(i), strict, debugger));
        }
        summary.review(runner.forReview());
        run.findFixed(ofBase);
    }

    /**
     * Replays and reports one input. If it passes, returns its failures on the base, which the series may have fixed.
     */
    private List<Finding> replayInput(KernelInput input, boolean strict, Debugger debugger) {
        BitSet ranEarlier = (BitSet) runner.coverage().clone();
        runner.coverage().clear();
        Replayer.Result result = replayer.replay(input, Code.NONE);
        BitSet changed = runner.image().changedCode();
        boolean mayRunPatch = changed.isEmpty() || changed.intersects(runner.coverage());
        runner.coverage().or(ranEarlier);

        if (result.end() == ReplayEnd.DIVERGED) {
            Finding shown = addFailures(input, result, debugger);
            debugger.stopForGdb(shown.programs(), shown.failure());
            return List.of();
        }
        ReplayedFile evidence = new ReplayedFile(input.name(), result.end(), result.message());
        if (result.end() == ReplayEnd.NOT_APPLICABLE) {
            summary.add(evidence);
            return List.of();
        }
        boolean passed = result.end() == ReplayEnd.COMPLETED;
        List<Finding> ofBase = passed && mayRunPatch ? failuresOnBase(input) : List.of();
        String listing = listing(input, ofBase, debugger);
        if (passed
                && input instanceof KernelInput.Calls calls
                && calls.recordedFailure().kind() == Failure.Kind.CHANGE) {
            addChange(calls, strict, listing);
        } else {
            summary.add(VerdictTable.judge(evidence).withDetail(listing));
        }
        debugger.stopForGdb(replayer.programs(input), input.recordedFailure());
        return ofBase;
    }

    private List<Finding> failuresOnBase(KernelInput input) {
        Runner unpatched = base;
        if (unpatched == null) {
            return List.of();
        }
        return new Replayer(unpatched, null, run.features())
                .replay(input, Code.NONE)
                .failures();
    }

    /**
     * The log of an input that has not failed. Empty if it may show a security bug of the base or, without a base, of
     * another kernel.
     */
    private String listing(KernelInput input, List<Finding> ofBase, Debugger debugger) {
        Failure recorded = input.recordedFailure();
        boolean sensitiveElsewhere = base == null && recorded != null && recorded.sensitive();
        if (sensitiveElsewhere || ofBase.stream().anyMatch(finding -> Redaction.withholds(finding))) {
            debugger.noteWithheld();
            return "";
        }
        return debugger.listing(replayer.programs(input), null);
    }

    /**
     * Reports failures up to the first new one, since a known failure must not hide it and later ones are mostly its
     * consequences. Returns the new failure, or else the first.
     */
    private Finding addFailures(KernelInput input, Replayer.Result result, Debugger debugger) {
        for (Finding finding : result.failures()) {
            Judgement judgement = run.judge().judge(finding, false);
            Bug bug = RaceStacks.addTo(bug(judgement.finding(), judgement), runner, context.stop());
            TestResult test = debugger.annotate(run.failures().replayed(input.name(), bug), bug);
            boolean varied = input instanceof KernelInput.Calls calls
                    && !calls.cex().finding().programs().containsAll(finding.programs());
            if (varied) {
                test = test.withDetail("With another delay or fail-nth than the file has:\n" + test.detail());
            }
            run.add(bug, new FailurePages(run).explain(test, bug));
            if (context.fails(test)) {
                return bug.finding();
            }
        }
        return result.failures().get(0);
    }

    private Bug bug(Finding shown, Judgement judgement) {
        return new Bug(shown.signature(), judgement, 1, run.judge().harmsBase(shown));
    }

    /** Reports whether the two kernels still differ in what a file has recorded. */
    private void addChange(KernelInput.Calls input, boolean strict, String listing) {
        Finding change = input.cex().finding();
        run.releaseVms();
        String now = Change.valueOn(runner.image(), change);
        String was = base == null ? now : Change.valueOn(base.image(), change);
        ReplayedChange evidence = new ReplayedChange(input.name(), change.failure(), now, was, base != null, strict);
        TestResult test = VerdictTable.judge(evidence).withDetail(evidence.endedEarly() ? "" : listing);
        if (evidence.differs()) {
            summary.compared(List.of(test), strict);
        } else {
            summary.add(test);
        }
    }

    /**
     * Shrinks the failure of an input, and writes it under the name of {@code file}.
     *
     * @throws BadInput if the input has a behaviour change, or a regression while there is no base
     */
    public void shrink(KernelInput.Calls input, Path file) {
        Failure recorded = input.recordedFailure();
        if (recorded.kind() == Failure.Kind.CHANGE) {
            throw new BadInput(input.name() + ": records a behaviour change, and this needs a failure");
        }
        if (recorded.kind() == Failure.Kind.REGRESSION && base == null) {
            throw new BadInput(input.name() + ": a regression needs --tree and --patch, to compare with the base");
        }
        Replayer.Result before = replayer.replay(input, Code.NONE);
        if (before.failures().isEmpty()) {
            summary.add(new NothingToShrink(new ReplayedFile(input.name(), before.end(), before.message())));
            return;
        }
        Finding start = before.failures().get(0);
        context.progress().at("shrinking", 0, 0);
        Judgement judgement = run.judge().judge(start, base != null);
        Finding shrunk = judgement.finding();
        boolean judgeHasShrunk = base != null
                && (judgement instanceof Judgement.New || start.failure().source() == Failure.Source.BASE);
        if (!judgeHasShrunk) {
            // The judge spends little on a known bug, but here the user has asked for it.
            shrunk = Shrinker.shrink(runner, run.features(), context.stop(), start, smaller -> true, smaller -> false);
        }
        if (base != null) {
            summary.line(Topic.BASE, aboutBase(judgement));
        }
        writeShrunk(start, shrunk, judgement, file);
    }

    private static String aboutBase(Judgement judgement) {
        if (judgement instanceof Judgement.Known known) {
            return known.rule().text();
        }
        if (judgement instanceof Judgement.Unconfirmed unconfirmed) {
            return unconfirmed.why().text();
        }
        return "does not have this failure";
    }

    private void writeShrunk(Finding start, Finding shrunk, Judgement judgement, Path input) {
        KernelFailures rules = run.failures().of(bug(shrunk, judgement));
        boolean fromStdin = input.toString().equals("-");
        String name = fromStdin
                ? KernelFailures.name(shrunk) + Counterexamples.EXTENSION
                : String.valueOf(input.getFileName());
        Path output = rules.path(shrunk, name);
        ShrunkFile evidence = new ShrunkFile(
                output, shrunk.program().calls().size(), start.program().calls().size(), rules.write(shrunk, output));
        summary.add(evidence);
        if (evidence.written()) {
            summary.line(Topic.SHRUNK, evidence.message());
            summary.written(output, rules.withheld(shrunk));
        }
    }
}
