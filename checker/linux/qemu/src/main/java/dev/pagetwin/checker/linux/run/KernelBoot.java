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

/**
 * Boots a kernel and runs one command on it. Every command starts through {@link #bootAndRun}, which takes these steps:
 *
 * <ol>
 *   <li>Boot the kernel under test and its base (the kernel without the patch), and compare their errors at boot.
 *   <li>Check that the kernel has accepted the user's settings.
 *   <li>Probe the kernel's features, read its known failures, and create the {@link KernelRun}.
 *   <li>Run the command, if the kernel has swap and memory tagging (MTE).
 * </ol>
 *
 * <p>The <em>base</em> is a kernel, but a <em>baseline</em> is a file. It lists known failures, so that they are not
 * reported as new. Each failure is listed by its {@link Signature}, a text that identifies it.
 */
public final class KernelBoot {
    private KernelBoot() {}

    /**
     * Boots and probes a kernel, and runs the command if the kernel has swap and MTE. A crash outside a test program,
     * or a failure of QEMU, becomes a result in the summary.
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
        // What went wrong while the base's guest was prepared, such as a failed write to sysfs. Null without a base.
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
            // The kernel has crashed outside a test program. Errors at boot may explain the crash, so report them. The
            // return value is not needed, since the run ends anyway.
            reportBootErrors(errorsOfBase, crash.bootErrors(), context, summary);
            // Add two results: one for the crash, and one that says that the tests could not run.
            BootCrash bootCrash = new BootCrash(crash.failure());
            summary.add(bootCrash);
            summary.add(new TestsPrevented(bootCrash));
        }
        return run;
    }

    /**
     * Reports the errors that occurred while the executor (pagetwin's program in the guest) prepared the guest at boot.
     * An error that the tested kernel has and the base does not is a regression.
     *
     * @param errorsOfBase the errors at the boot of the base; null without a base
     * @param errors the errors at the boot of the tested kernel
     * @return true if there is a regression that the user's baseline does not accept. No tests should run then, since
     *     they would only show its consequences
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

    /**
     * Checks that the kernel has accepted each {@code --set}, the option that writes a value to a file such as a
     * sysctl. Also notes the versions of the tools, and whether VM snapshots are unavailable. Without snapshots, the
     * only way to give a test a clean guest is to reboot.
     */
    private static void checkGuest(VmConfig config, Runner runner, KernelSummary summary) {
        Map<Setting, String> errorBySetting = config.refusedSettings(runner.vm());
        if (!errorBySetting.isEmpty()) {
            // Only the first refused setting is reported.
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

    /** Probes the features of a booted kernel, and returns a run on it that has no results yet. */
    private static KernelRun probe(
            KernelTarget target, Runner runner, @Nullable Runner base, RunContext context, KernelSummary summary) {
        Capabilities features = FeatureProbe.features(runner);
        List<Signature> knownFailures = readKnownFailures(target, features.release(), context, summary);
        Judge judge = new Judge(runner, features, base, target.vm().changedCode(), knownFailures, context.stop());
        return new KernelRun(target, context, summary, runner, base, features, knownFailures, judge);
    }

    /** Returns the known failures that the baselines list, sorted and without duplicates. */
    private static List<Signature> readKnownFailures(
            KernelTarget target, String release, RunContext context, KernelSummary summary) {
        return chooseBaselines(target, release, context, summary).stream()
                .flatMap(baseline -> baseline.signatures().stream())
                .distinct()
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    /** Returns the user's {@code --baseline} if there is one, and otherwise the default baselines. */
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

    /** Chooses among the default baselines. These are the files that come with pagetwin and list known failures. */
    private static List<Path> defaultBaselineFiles(KernelTarget target, String release, KernelSummary summary) {
        boolean hasBaseKernel = target.base() != null;
        if (hasBaseKernel) {
            // A listed failure is still tried on the base kernel, so all default baselines can be used.
            return target.knownFailureFiles();
        }
        // Without a base kernel, any listed failure counts as known. So leave out the default baselines whose bugs are
        // fixed in this release, and name the others in the summary.
        List<Path> files = StockBaselines.unfixedIn(release, target.knownFailureFiles());
        String joinedNames =
                files.stream().map(file -> String.valueOf(file.getFileName())).collect(Collectors.joining(", "));
        summary.note(
                Topic.BASELINE, LinuxCounterexamples.DIRECTORY + "/known/" + joinedNames + "; --baseline replaces it");
        return files;
    }

    /** Runs the command if the kernel has swap and MTE, and adds the notes that every command needs. */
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
        // Of the bugs that the command has found, note those that the judge has excused as known.
        ExcusedFailureNotes.reportKnownBugs(summary, run.reportedBugs());
    }

    /**
     * If the guest was booted with special memory options, asks the guest which options are in force, and notes them.
     */
    private static void reportMemoryOptions(VmConfig config, Runner runner, KernelSummary summary) {
        if (MemoryOptions.areUsedBy(config)) {
            // Reset the guest to its state after boot. A SETUP call without arguments stands for the default settings.
            runner.reset(Call.of(CallType.SETUP));
            summary.note(Topic.GUEST, String.join(", ", MemoryOptions.describeActiveOptions(runner.vm())));
        }
    }
}
