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
 * <p>The <em>base</em> is the kernel without the patch under test. A {@link Finding} is a failure together with the
 * programs that show it. Its <em>signature</em> is the text that identifies the failure across runs, and a {@link Bug}
 * is a group of failures that one signature covers. A <em>baseline</em> is a file that lists the signatures of known
 * failures. To <em>shrink</em> a failure is to minimise its program. MTE is Arm's memory tagging.
 * @param target the kernels to test, and the options of the command
 * @param summary receives the results and the lines of the report
 * @param runner runs programs on the kernel under test
 * @param base runs programs on the kernel without the patch under test; null if there is no such kernel
 * @param features what the kernel under test supports
 * @param baseline the signatures of the failures that the kernel is known to have
 * @param judge repeats and shrinks a failure, and decides whether it is new
 * @param reported the bugs that have a result so far, known ones included
 * @param regressions the failures that the patch is shown to cause, by the name of their result
 * @param tables for a failure, the table that shows the state of its program's pages after each call.
 *     {@link FailurePages} fills this cache
 * @param samples a few programs that represent the searches: the failing ones, and some for each path through the
 *     patch. They later run on the base, to measure the coverage of the lines that the patch deletes
 * @param hits the tested calls that ran code which the patch changes. Each is given as the state after the call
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
        // The same context, with one progress bar for the whole run.
        RunContext context = OverallProgress.in(givenContext);
        KernelRun run = null;
        // The errors of the executor, pagetwin's test program in the guest, while the base boots. Null without a base.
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
            summary.add(new GuestError("guest", e, context.stop().shouldStop()));
        } catch (Runner.Crash crash) {
            // The kernel has crashed with no test call made. Add two results: the crash, and the fact that it has
            // prevented the tests.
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
     * Reports the operations that have failed while the executor prepared the guest at boot, such as a write to a sysfs
     * file. An operation that fails on the tested kernel but succeeds on the base is a regression. Returns whether such
     * a regression fails the run. No tests should run then, since they would only show its consequences.
     *
     * @param errorsOfBase the errors at the boot of the base; null without a base
     * @param errors the errors at the boot of the tested kernel
     */
    private static boolean reportBootErrors(
            @Nullable List<ExecutorError> errorsOfBase,
            List<ExecutorError> errors,
            RunContext context,
            KernelSummary summary) {
        summary.addBootErrors(errors);
        List<ExecutorError> newErrors = errorsOfBase == null ? List.of() : ExecutorError.added(errorsOfBase, errors);
        if (newErrors.isEmpty()) {
            return false;
        }
        BootRegression regression = new BootRegression(newErrors);
        summary.add(regression);
        newErrors.stream()
                .filter(ExecutorError::isMissingFile)
                .forEach(error -> summary.line(
                        Topic.SKIPPED, "the executor's " + error.request() + ": only the base has that file"));
        return context.fails(VerdictTable.judge(regression));
    }

    /**
     * Checks that the kernel has accepted each {@code --set}, the option that writes a value to a file such as a
     * sysctl. Also notes the versions of the tools, and whether the guest is slow to reset.
     */
    private static void checkGuest(VmConfig vm, Runner runner, KernelSummary summary) {
        vm.refusedSettings(runner.vm()).forEach((setting, error) -> {
            String expected = error.equals("ENOENT") ? "a file that it has" : "a value that it takes";
            throw new BadInput("--set " + setting + ": the kernel returns " + error + ", expected " + expected);
        });
        vm.host().versions().lines().forEach(line -> summary.detail(Topic.TOOLS, line));
        // Null if this QEMU can restore snapshots. Otherwise the reason why it cannot.
        String whyNoSnapshots = runner.vm().slowBecause();
        if (whyNoSnapshots != null) {
            summary.line(Topic.NOTE, "each return to the initial state costs a boot: " + whyNoSnapshots);
        }
    }

    /**
     * If the guest was booted with special memory options, asks the guest which options are in force, and notes them.
     */
    private static void reportMemoryOptions(VmConfig vm, Runner runner, KernelSummary summary) {
        if (MemoryOptions.anyIn(vm)) {
            // Go to the state after the boot, with the default setup.
            runner.reset(Call.of(CallType.SETUP));
            summary.line(Topic.GUEST, String.join(", ", MemoryOptions.inForce(runner.vm())));
        }
    }

    /**
     * Returns the signatures of the known failures: from the file of {@code --baseline} if that option is given, and
     * otherwise from the default baselines that come with pagetwin.
     */
    private static List<Signature> readBaseline(
            KernelTarget target, String release, RunContext context, KernelSummary summary) {
        Stream<Baseline> baselines = Stream.of(context.baseline());
        List<Path> defaultFiles = target.known();
        // Compare by identity: an empty --baseline file equals NONE, but must turn the default baselines off.
        boolean userGaveBaseline = context.baseline() != Baseline.NONE;
        if (!defaultFiles.isEmpty() && !userGaveBaseline) {
            List<Path> files = defaultFiles;
            if (target.base() == null) {
                // Without a base, the baselines alone excuse failures. So keep only the files whose bugs are not fixed
                // in this release, and tell the user which files these are.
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

    /**
     * The signatures that excuse a failure by themselves. Empty if there is a base, since the base then decides what is
     * known.
     */
    Set<String> listedFailures() {
        return base == null ? baseline.stream().map(Signature::toString).collect(Collectors.toSet()) : Set.of();
    }

    /**
     * Returns the object that turns a bug into a test result, and saves its program as a counterexample file. That
     * object assumes that a released kernel may fail in the same way, and so withholds the details of a possible
     * security bug.
     */
    public KernelFailures failures() {
        return new KernelFailures(target, features, context, Redaction.Exposure.SAME_FAILURE);
    }

    /** The work that both runners have done so far; see {@link Runner#cost}. */
    long cost() {
        return runner.cost() + (base == null ? 0 : base.cost());
    }

    /**
     * Reports a bug that a search strategy has found, and writes its counterexample. A new bug is dropped if it is only
     * a case of a bug that was reported earlier.
     */
    public void report(Bug bug, String strategy) {
        if (bug.isKnown() || reported.stream().noneMatch(seen -> seen.covers(bug))) {
            // found() writes the counterexample and makes the result. explain() adds the states of the program's pages.
            TestResult test = new FailurePages(this).explain(failures().found(bug), bug);
            // Whether the report must leave out the details, since they may show a security bug.
            boolean withheld = failures().of(bug).withheld(bug.finding());
            // The attempts are the runs that the judge has made to decide whether the bug is new.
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
            // Failing programs go to the front of the samples.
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
                && !context.stop().shouldStop()) {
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
     * patched kernel does not have it, and if a judge with the two kernels swapped calls it new. The patched kernel
     * must also run the program to its end, with the same results before the failure. Otherwise a patch that merely
     * refuses the calls would count as a fix.
     */
    private @Nullable Finding confirmFix(Finding baseFailure) {
        Runner unpatched = base;
        if (unpatched == null || !canShowFix(baseFailure) || failsOnPatchedKernel(baseFailure)) {
            return null;
        }
        // The base takes the place of the tested kernel, and the patched kernel acts as its base.
        Judge reversed =
                new Judge(unpatched, features, runner, /* changedCode= */ new BitSet(), baseline, context.stop());
        if (reversed.judge(baseFailure, /* shrink= */ true) instanceof Judgement.New fixed
                && fixed.finding().completesAlikeOn(runner, unpatched)) {
            return fixed.finding();
        }
        return null;
    }

    /**
     * Whether it proves a fix if the patched kernel passes the programs of this failure. It proves nothing if a program
     * has a race or kills a process: any patch shifts the timing, so the bug may still be there.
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
        // harmsBase() says whether the programs may show a security bug of the base, and so must be kept private.
        return new Bug(finding.signature(), judgement, /* count= */ 1, judge.mayHarmBase(finding));
    }
}
