package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.StockBaselines;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.report.ExcusedFailureNotes;
import dev.pagetwin.checker.linux.report.GuestLimitNotes;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootCrash;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootRegression;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.GuestError;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.Prerequisites;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.TestsPrevented;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Boots and probes a kernel and its base, and runs one command on it. Every command starts here. */
public final class KernelBoot {
    private KernelBoot() {}

    /**
     * The kernel needs swap and MTE. A crash outside a program, or a failure of QEMU, becomes a result.
     *
     * @return the finished run, or null if the boot or a probe has failed
     */
    public static @Nullable KernelRun bootAndRun(
            KernelTarget target,
            Runner runner,
            @Nullable Runner base,
            RunContext givenContext,
            KernelSummary summary,
            Consumer<KernelRun> command) {
        RunContext context = OverallProgress.addedTo(givenContext);
        KernelRun run = null;
        // Null without a base.
        List<ExecutorError> errorsOfBase = null;
        try {
            context.progress().at("booting", /* steps= */ 0, /* max= */ 0);
            // The kernels boot here: bootErrors() starts a VM if the runner has none yet.
            errorsOfBase = base == null ? null : base.bootErrors();
            boolean bootFailsRun = reportBootErrors(errorsOfBase, runner.bootErrors(), context, summary);
            if (bootFailsRun) {
                return null;
            }
            checkGuest(target.vm(), runner, summary);
            run = probe(target, runner, base, context, summary);
            runCommand(run, command);
        } catch (GuestException e) {
            summary.add(new GuestError("guest", e, context.stop().shouldStop()));
        } catch (Runner.Crash crash) {
            // Errors at boot may explain the crash. The return value is not needed, since the run ends anyway.
            reportBootErrors(errorsOfBase, crash.bootErrors(), context, summary);
            BootCrash bootCrash = new BootCrash(crash.failure());
            summary.add(bootCrash);
            summary.add(new TestsPrevented(bootCrash));
        }
        return run;
    }

    /**
     * Returns true if the tested kernel has an error that neither the base has nor the baseline accepts. No tests
     * should run then, since they would only show its consequences.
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
                .forEach(error -> summary.note(
                        Topic.SKIPPED, "the executor's " + error.request() + ": only the base has that file"));
        return context.failsRun(VerdictTable.judge(regression));
    }

    /** Checks that the kernel has accepted each {@code --set}, and notes the tools and any lack of snapshots. */
    private static void checkGuest(VmConfig config, Runner runner, KernelSummary summary) {
        Map<Setting, String> errorBySetting = config.refusedSettings(runner.vm());
        if (!errorBySetting.isEmpty()) {
            Map.Entry<Setting, String> firstRefusal =
                    errorBySetting.entrySet().iterator().next();
            Setting setting = firstRefusal.getKey();
            String error = firstRefusal.getValue();
            String expected = error.equals("ENOENT") ? "a file that it has" : "a value that it takes";
            throw new BadInput("--set " + setting + ": the kernel returns " + error + ", expected " + expected);
        }
        config.host().versions().lines().forEach(line -> summary.detailNote(Topic.TOOLS, line));
        String whyNoSnapshots = runner.vm().whyNoSnapshots();
        if (whyNoSnapshots != null) {
            summary.note(Topic.NOTE, "each return to the initial state costs a boot: " + whyNoSnapshots);
        }
    }

    private static KernelRun probe(
            KernelTarget target, Runner runner, @Nullable Runner base, RunContext context, KernelSummary summary) {
        Capabilities features = FeatureProbe.features(runner);
        List<Signature> knownFailures = readKnownFailures(target, features.release(), context, summary);
        Judge judge = new Judge(runner, features, base, target.vm().changedCode(), knownFailures, context.stop());
        return new KernelRun(target, context, summary, runner, base, features, knownFailures, judge);
    }

    private static List<Signature> readKnownFailures(
            KernelTarget target, String release, RunContext context, KernelSummary summary) {
        return chooseBaselines(target, release, context, summary).stream()
                .flatMap(baseline -> baseline.signatures().stream())
                .distinct()
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    private static List<Baseline> chooseBaselines(
            KernelTarget target, String release, RunContext context, KernelSummary summary) {
        // Compare by identity: an empty --baseline file equals NONE, but must turn the default baselines off.
        boolean userGaveBaseline = context.baseline() != Baseline.NONE;
        if (userGaveBaseline) {
            return List.of(context.baseline());
        }
        List<Path> defaultBaselines = target.knownFailureFiles();
        if (defaultBaselines.isEmpty()) {
            // This kernel has no default baseline, so the summary should not name any.
            return List.of();
        }
        return defaultBaselineFiles(target, release, summary).stream()
                .map(Baseline::read)
                .toList();
    }

    private static List<Path> defaultBaselineFiles(KernelTarget target, String release, KernelSummary summary) {
        boolean hasBaseKernel = target.base() != null;
        if (hasBaseKernel) {
            // A listed failure is still tried on the base kernel, so all default baselines can be used.
            return target.knownFailureFiles();
        }
        // Without a base, any listed failure counts as known. So leave out the bugs that this release has fixed.
        List<Path> files = StockBaselines.unfixedIn(release, target.knownFailureFiles());
        String joinedNames =
                files.stream().map(file -> String.valueOf(file.getFileName())).collect(Collectors.joining(", "));
        summary.note(
                Topic.BASELINE, LinuxCounterexamples.DIRECTORY + "/known/" + joinedNames + "; --baseline replaces it");
        return files;
    }

    private static void runCommand(KernelRun run, Consumer<KernelRun> command) {
        KernelSummary summary = run.summary();
        VmConfig config = run.target().vm();
        GuestLimitNotes.nameKernel(summary, run.features());
        Prerequisites prerequisites = new Prerequisites(run.features());
        if (!VerdictTable.passes(prerequisites)) {
            summary.add(prerequisites);
            return;
        }
        reportMemoryOptions(config, run.runner(), summary);
        GuestLimitNotes.reportMissingChecks(summary, config);
        command.accept(run);
        summary.addErrorsBetweenPrograms(run.runner().errorsBetweenPrograms());
        ExcusedFailureNotes.reportKnownBugs(summary, run.reportedBugs());
    }

    private static void reportMemoryOptions(VmConfig config, Runner runner, KernelSummary summary) {
        if (MemoryOptions.areUsedBy(config)) {
            runner.reset(Call.of(CallType.SETUP));
            summary.note(Topic.GUEST, String.join(", ", MemoryOptions.describeActiveOptions(runner.vm())));
        }
    }
}
