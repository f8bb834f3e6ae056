package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.StockBaselines;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.report.TriageLog;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootCrash;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootRegression;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.GuestError;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.Prerequisites;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.TestsPrevented;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The state of one command on a booted kernel. {@link #run} boots the kernel, tests which features it has, creates this
 * record, and passes it to the command: a search, a replay or the user's tests. The command adds results to the summary
 * as it goes, so that a failure of QEMU loses none. The collections in this record start empty, and the command fills
 * them too.
 *
 * @param summary receives the results and the lines of the report
 * @param runner runs programs on the kernel under test
 * @param base runs programs on the kernel without the patch under test; null if there is no such kernel
 * @param features what the kernel under test supports
 * @param baseline the signatures of the failures that the kernel is known to have
 * @param judge repeats and shrinks a failure, and decides whether it is new
 * @param reported the bugs that have a result so far, known ones included
 * @param regressions the failures that the patch is shown to cause, by the name of their result
 * @param tables the pages of the failures, as far as {@link FailurePages} has read them
 * @param samples a few programs that represent the searches: the failing ones, and some for each path through the
 *     patch. They are later run on the base, to cover deleted lines.
 * @param hits the calls of the searches that ran changed code, each as the state that it leads to
 * @param ranOnBase the instructions of the base that count towards the coverage of deleted lines
 */
public record KernelRun(
        KernelTarget target,
        RunContext context,
        KernelSummary summary,
        Runner runner,
        @Nullable Runner base,
        Capabilities features,
        List<Signature> baseline,
        Judge judge,
        List<Bug> reported,
        Map<String, Finding> regressions,
        Map<Finding, StateTable> tables,
        List<Program> samples,
        List<State> hits,
        BitSet ranOnBase) {

    /**
     * Boots and probes a kernel, and runs the command if the kernel has swap and MTE. A crash outside a test program,
     * or a failure of QEMU, becomes a result in the summary.
     *
     * @return the finished run, or null if the boot or a probe has failed
     */
    public static @Nullable KernelRun run(
            KernelTarget target,
            Runner runner,
            @Nullable Runner base,
            RunContext givenContext,
            KernelSummary summary,
            Consumer<KernelRun> command) {
        RunContext context = OverallProgress.in(givenContext);
        KernelRun run = null;
        List<ExecutorError> errorsOfBase = null;
        try {
            context.progress().at("booting", /* steps= */ 0, /* max= */ 0);
            errorsOfBase = base == null ? null : base.bootErrors();
            boolean hasBootRegression = reportBootErrors(errorsOfBase, runner.bootErrors(), context, summary);
            if (hasBootRegression) {
                return null;
            }
            checkGuest(target.vm(), runner, summary);
            run = probe(target, runner, base, context, summary);
            run.execute(command);
        } catch (GuestException e) {
            summary.add(new GuestError("guest", e, context.stop().requested()));
        } catch (Runner.Crash crash) {
            reportBootErrors(errorsOfBase, crash.bootErrors(), context, summary);
            BootCrash evidence = new BootCrash(crash.failure());
            summary.add(evidence);
            summary.add(new TestsPrevented(evidence));
        }
        return run;
    }

    /** Probes the features of a booted kernel, and returns a run on it that has no results yet. */
    private static KernelRun probe(
            KernelTarget target, Runner runner, @Nullable Runner base, RunContext context, KernelSummary summary) {
        Capabilities features = FeatureProbe.features(runner);
        List<Signature> baseline = readBaseline(target, features.release(), context, summary);
        Judge judge = new Judge(runner, features, base, target.vm().changedCode(), baseline, context.stop());
        return new KernelRun(
                target,
                context,
                summary,
                runner,
                base,
                features,
                baseline,
                judge,
                /* reported= */ new ArrayList<>(),
                /* regressions= */ new LinkedHashMap<>(),
                /* tables= */ new HashMap<>(),
                /* samples= */ new ArrayList<>(),
                /* hits= */ new ArrayList<>(),
                /* ranOnBase= */ new BitSet());
    }

    /** Runs the command if the kernel has swap and MTE, and adds the notes that every command needs. */
    private void execute(Consumer<KernelRun> command) {
        summary.nameKernel(features);
        Prerequisites prerequisites = new Prerequisites(features);
        if (!VerdictTable.passes(prerequisites)) {
            summary.add(prerequisites);
            return;
        }
        reportMemoryOptions(target.vm(), runner, summary);
        summary.reportMissingChecks(target.vm());
        command.accept(this);
        summary.addErrorsBetweenPrograms(runner.errorsBetweenPrograms());
        summary.reportKnownBugs(reported);
    }

    /**
     * Reports the requests of the executor (the test program in the guest) that failed at boot. A request that fails
     * here but succeeds on the base is a regression. Returns whether this regression fails the run. No tests should run
     * then, since they would only show its consequences.
     *
     * @param errorsOfBase the errors at the boot of the base; null without a base
     */
    private static boolean reportBootErrors(
            @Nullable List<ExecutorError> errorsOfBase,
            List<ExecutorError> errors,
            RunContext context,
            KernelSummary summary) {
        summary.addBootErrors(errors);
        List<ExecutorError> added = errorsOfBase == null ? List.of() : ExecutorError.added(errorsOfBase, errors);
        if (added.isEmpty()) {
            return false;
        }
        BootRegression regression = new BootRegression(added);
        summary.add(regression);
        added.stream()
                .filter(ExecutorError::isMissingFile)
                .forEach(error -> summary.line(
                        Topic.SKIPPED, "the executor's " + error.request() + ": only the base has that file"));
        return context.fails(VerdictTable.judge(regression));
    }

    /** Checks that the kernel has accepted each {@code --set}, and notes the versions of the tools. */
    private static void checkGuest(VmConfig vm, Runner runner, KernelSummary summary) {
        vm.refusedSettings(runner.vm()).forEach((setting, error) -> {
            String expected = error.equals("ENOENT") ? "a file that it has" : "a value that it takes";
            throw new BadInput("--set " + setting + ": the kernel returns " + error + ", expected " + expected);
        });
        vm.host().versions().lines().forEach(line -> summary.detail(Topic.TOOLS, line));
        String slow = runner.vm().slowBecause();
        if (slow != null) {
            summary.line(Topic.NOTE, "each return to the initial state costs a boot: " + slow);
        }
    }

    /**
     * If the guest was booted with special memory options, asks the guest which options are in force, and notes them.
     */
    private static void reportMemoryOptions(VmConfig vm, Runner runner, KernelSummary summary) {
        if (MemoryOptions.anyIn(vm)) {
            runner.reset(Call.of(CallType.SETUP));
            summary.line(Topic.GUEST, String.join(", ", MemoryOptions.inForce(runner.vm())));
        }
    }

    /**
     * Returns the signatures of the known failures: from {@code --baseline}, or else from the target's default lists.
     */
    private static List<Signature> readBaseline(
            KernelTarget target, String release, RunContext context, KernelSummary summary) {
        Stream<Baseline> baselines = Stream.of(context.baseline());
        // target.known() has the files of the default lists.
        // Compare by identity: an empty --baseline equals NONE, but must turn the default lists off.
        if (!target.known().isEmpty() && context.baseline() == Baseline.NONE) {
            List<Path> files = target.known();
            if (target.base() == null) {
                // Keep only the lists of bugs that this release still has.
                files = StockBaselines.unfixedIn(release, files);
                String names = files.stream()
                        .map(file -> String.valueOf(file.getFileName()))
                        .collect(Collectors.joining(", "));
                summary.line(
                        Topic.BASELINE,
                        LinuxCounterexamples.DIRECTORY + "/known/" + names + "; --baseline replaces it");
            }
            baselines = files.stream().map(Baseline::read);
        }
        return baselines
                .flatMap(baseline -> baseline.signatures().stream())
                .distinct()
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    /** The signatures of the failures that a kernel without a base is known to have. */
    Set<String> listedFailures() {
        return base == null ? baseline.stream().map(Signature::toString).collect(Collectors.toSet()) : Set.of();
    }

    /** The writer of counterexamples and results for this kernel. */
    public KernelFailures failures() {
        return new KernelFailures(target, features, context, Redaction.Exposure.SAME_FAILURE);
    }

    /** The work that both runners have done so far; see {@link Runner#cost}. */
    long cost() {
        return runner.cost() + (base == null ? 0 : base.cost());
    }

    /**
     * Reports a bug that a search strategy has found, and writes its counterexample. A new bug is dropped if a bug that
     * was reported earlier covers it.
     */
    public void report(Bug bug, String strategy) {
        if (bug.known() || reported.stream().noneMatch(seen -> seen.covers(bug))) {
            TestResult test = new FailurePages(this).explain(failures().found(bug), bug);
            boolean withheld = failures().of(bug).withheld(bug.finding());
            // The attempts are the runs that triage has made to judge the bug.
            if (!bug.attempts().isEmpty()) {
                summary.detail(Topic.TRIAGE, TriageLog.text(test.name(), bug.attempts(), withheld));
            }
            // For a possible security bug, even the name of the strategy would hint at the trigger.
            add(bug, withheld ? test : test.withDetail(test.detail().stripTrailing() + "\nFound by: " + strategy));
        }
    }

    /**
     * Counts all code that the base has run towards the coverage of deleted lines. Call this only after a command that
     * ran the user's own programs on the base.
     */
    public void countBaseCoverage() {
        if (base != null) {
            ranOnBase.or(base.coverage());
        }
    }

    /** Returns the runners' guests to their pools, so that the threads of a search can use them without a boot. */
    public void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    /** Adds the result of a bug, and records it as a regression if the patch causes it and no baseline accepts it. */
    void add(Bug bug, TestResult test) {
        summary.add(test);
        reported.add(bug);
        if (failures().isOfPatch(bug) && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
            samples.add(0, bug.finding().program());
        }
    }

    /**
     * Reports which of these failures of the base the patch has fixed. Does nothing if the run has failed or was
     * interrupted.
     */
    void findFixed(List<Finding> baseFailures) {
        if (regressions.isEmpty()
                && summary.tests().stream().noneMatch(context::fails)
                && !context.stop().requested()) {
            List<Finding> fixes = new ArrayList<>();
            for (Finding baseFailure : baseFailures) {
                Finding fix = confirmFix(baseFailure);
                if (fix != null) {
                    fixes.add(fix);
                }
            }
            summary.reportFixes(fixes);
        }
    }

    /**
     * Returns a failure of the base, shrunk, if the patch fixes it, and otherwise null. The failure is fixed if the
     * patched kernel does not have it, and if a judge with the two kernels swapped calls it new.
     */
    private @Nullable Finding confirmFix(Finding baseFailure) {
        Runner unpatched = base;
        if (unpatched == null || !canShowFix(baseFailure) || failsOnPatchedKernel(baseFailure)) {
            return null;
        }
        // The base takes the place of the tested kernel, and has no changed code.
        Judge reversed = new Judge(unpatched, features, runner, new BitSet(), baseline, context.stop());
        if (reversed.judge(baseFailure, /* shrink= */ true) instanceof Judgement.New fixed
                && fixed.finding().completesAlikeOn(runner, unpatched)) {
            return fixed.finding();
        }
        return null;
    }

    /**
     * Whether a pass of this program shows a fix. That is not so if it has a race or kills a process: any patch moves
     * the timing, so the bug may still be there.
     */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    /** Whether the patched kernel has shown this failure of the base earlier in the run, or shows it now. */
    private boolean failsOnPatchedKernel(Finding baseFailure) {
        return reported.stream().anyMatch(bug -> bug.finding().failure().sameAs(baseFailure.failure()))
                || baseFailure.repeatedOn(runner) != null;
    }
    
    /** Returns the bug for a judged failure that was seen once. */
    Bug asBug(Finding finding, Judgement judgement) {
        return new Bug(finding.signature(), judgement, /* count= */ 1, judge.harmsBase(finding));
    }
}
