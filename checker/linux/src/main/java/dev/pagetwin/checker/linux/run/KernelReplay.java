package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.compare.Change;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.replay.KernelInput;
import dev.pagetwin.checker.linux.replay.Replayer;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.Shrinker;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The commands {@code replay} and {@code shrink}. */
final class KernelReplay {
    /** What a PASS of {@link #shrink} says. */
    static final String SHRUNK = "the shrunk counterexample fails from the initial state";

    private final KernelRun run;
    private final RunContext context;
    private final KernelSummary summary;
    private final Runner runner;
    private final @Nullable Runner base;
    private final Replayer replayer;

    KernelReplay(KernelRun run) {
        this.run = run;
        this.context = run.context();
        this.summary = run.summary();
        this.runner = run.runner();
        this.base = run.base();
        this.replayer = new Replayer(runner, base, run.features());
    }

    /** If {@code strict}, a recorded behaviour change fails if the two kernels still differ. */
    void replay(List<KernelInput> inputs, boolean strict, Debugger debugger) {
        OverallProgress.stage(context, 1);
        List<Finding> ofBase = new ArrayList<>();
        BitSet changed = runner.image().changedCode();
        Runner unpatched = base;
        for (int i = 0; i < inputs.size() && !context.stop().requested(); i++) {
            KernelInput input = inputs.get(i);
            context.progress().at("replaying", i, inputs.size());
            BitSet earlier = (BitSet) runner.coverage().clone();
            runner.coverage().clear();
            Replayer.Result result = replayer.replay(input, Code.NONE);
            boolean passed = result.verdict() == Verdict.PASS;
            int earlierOfBase = ofBase.size();
            if (passed && unpatched != null && (changed.isEmpty() || changed.intersects(runner.coverage()))) {
                ofBase.addAll(new Replayer(unpatched, null, run.features())
                        .replay(input, Code.NONE)
                        .failures());
            }
            runner.coverage().or(earlier);
            if (result.verdict() == Verdict.FAIL) {
                Finding shown = addFailures(input, result, debugger);
                debugger.stopForGdb(shown.programs(), shown.failure());
            } else if (result.verdict() == Verdict.SKIP) {
                summary.add(TestResult.of(input.name(), Verdict.SKIP, result.message()));
            } else {
                List<Program> programs = replayer.programs(input);
                Failure recorded = input instanceof KernelInput.Calls calls
                        ? calls.cex().finding().failure()
                        : null;
                // The program may show a security bug of the base or, if there is none to ask, of another kernel.
                boolean withheld = unpatched == null
                        ? recorded != null && recorded.sensitive()
                        : ofBase.stream().skip(earlierOfBase).anyMatch(one -> Redaction.withholds(one, false));
                String listing = withheld ? debugger.withheld() : debugger.listing(programs, null);
                if (passed && recorded != null && recorded.kind() == Failure.Kind.CHANGE) {
                    addChange((KernelInput.Calls) input, strict, listing);
                } else {
                    summary.add(TestResult.of(input.name(), result.verdict(), result.message())
                            .withDetail(listing));
                }
                debugger.stopForGdb(programs, recorded);
            }
        }
        run.findFixed(ofBase);
    }

    /** A known failure must not hide a new one. After that, the others are mostly its consequences. Returns the new one, or else the first. */
    private Finding addFailures(KernelInput input, Replayer.Result result, Debugger debugger) {
        for (Finding finding : result.failures()) {
            Judgement judgement = run.judge().judge(finding, false);
            Bug bug = RaceStacks.addTo(new Bug(judgement.finding().signature(), judgement, 1), runner, context.stop());
            TestResult test = debugger.annotate(run.failures().replayed(input.name(), bug), bug.finding());
            boolean varied = input instanceof KernelInput.Calls calls
                    && !calls.cex().finding().programs().containsAll(finding.programs());
            run.add(
                    bug,
                    varied
                            ? test.withDetail("With another delay or fail-nth than the file has:\n" + test.detail())
                            : test);
            if (context.fails(test)) {
                return bug.finding();
            }
        }
        return result.failures().get(0);
    }

    private void addChange(KernelInput.Calls input, boolean strict, String listing) {
        Finding change = input.cex().finding();
        run.releaseVms();
        String now = Change.valueOn(runner.image(), change);
        String was = base == null ? now : Change.valueOn(base.image(), change);
        String text = change.failure().subject() + " is " + now;
        if (now == null || was == null) {
            summary.add(TestResult.of(input.name(), Verdict.INCONCLUSIVE, "the program does not run to its end"));
        } else if (now.equals(was)) {
            summary.add(TestResult.of(
                            input.name(),
                            Verdict.PASS,
                            text + (base == null ? "" : " on both kernels") + "; the file says: "
                                    + change.failure().message())
                    .withDetail(listing));
        } else {
            TestResult test = TestResult.of(
                    input.name(), strict ? Verdict.FAIL : Verdict.PASS, text + ", and " + was + " on the base");
            summary.compared(
                    List.of(test.withSignature(change.failure().title()).withDetail(listing)), strict);
        }
    }

    void shrink(KernelInput.Calls input, Path file) {
        Failure recorded = input.cex().finding().failure();
        if (recorded.kind() == Failure.Kind.CHANGE) {
            throw new BadInput(input.name() + ": found a behaviour change, expected a failure");
        }
        if (recorded.kind() == Failure.Kind.REGRESSION && base == null) {
            throw new BadInput(
                    input.name() + ": found a regression, expected --linux and --patch to compare with the base");
        }
        Replayer.Result before = replayer.replay(input, Code.NONE);
        if (before.failures().isEmpty()) {
            summary.add(TestResult.of(
                    input.name(),
                    before.verdict() == Verdict.PASS ? Verdict.FAIL : Verdict.INCONCLUSIVE,
                    "does not reproduce: " + before.message()));
            return;
        }
        Finding start = before.failures().get(0);
        context.progress().at("shrinking", 0, 0);
        Judgement judgement = run.judge().judge(start, base != null);
        // The judge spends little on a known bug, but here the user has asked for it.
        Finding shrunk = base != null
                        && (judgement instanceof Judgement.New
                                || start.failure().source() == Failure.Source.BASE)
                ? judgement.finding()
                : Shrinker.shrink(runner, run.features(), context.stop(), start, any -> true, any -> false);
        if (base != null) {
            summary.line(
                    Topic.BASE,
                    judgement instanceof Judgement.Known known
                            ? known.rule().text()
                            : judgement instanceof Judgement.Unconfirmed doubt
                                    ? doubt.why().text()
                                    : "does not have this failure");
        }
        KernelFailures rules = run.failures().of(new Bug(shrunk.signature(), judgement, 1));
        Path output = rules.path(
                shrunk,
                file.toString().equals("-")
                        ? KernelFailures.name(shrunk) + Counterexamples.ENDING
                        : String.valueOf(file.getFileName()));
        String message = Phrases.count(shrunk.program().calls().size(), "call") + ", was "
                + start.program().calls().size();
        if (rules.write(shrunk, output)) {
            summary.line(Topic.SHRUNK, message);
            summary.written(output, rules.withheld(shrunk));
            summary.add(TestResult.of(output.toString(), Verdict.PASS, message));
        } else {
            summary.add(TestResult.of(output.toString(), Verdict.INCONCLUSIVE, "not written"));
        }
    }
}
