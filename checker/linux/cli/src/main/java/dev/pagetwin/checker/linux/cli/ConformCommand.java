package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.Conformance;
import dev.pagetwin.checker.linux.oracle.conform.ConformanceReport;
import dev.pagetwin.checker.linux.oracle.conform.KernelWorkload;
import dev.pagetwin.checker.linux.oracle.conform.LitmusWorkloads;
import dev.pagetwin.checker.linux.oracle.conform.ObservedKernel;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.ModelComparison;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.plan.UsualChoices;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Checks that the model reaches each page state and change of state that a released kernel shows, apart from known
 * differences. {@code --record} writes the arrows of the state diagrams that Linux was seen to take.
 */
@CommandLine.Command(
        name = "conform",
        hidden = true,
        header = "Check the model against a stock kernel.",
        description = "Makes the same calls on Linux and in the model. The model must reach every page state and "
                + "every change of state that Linux shows. This tests pagetwin, not the kernel.",
        footer = {"", "Example:", "  pagetwin linux conform --kernel 6.12"})
final class ConformCommand extends Command {
    /** Stands for the workloads that {@code --record} needs. CI runs these. */
    private static final String ARROW_WORKLOADS = "recorded";

    @Parameters(
            paramLabel = "WORKLOAD",
            description =
                    "A workload, a litmus test such as adi/fork, or 'recorded' for the workloads whose arrows are recorded. Default: all.")
    private List<String> names = new ArrayList<>();

    @Mixin
    private KernelCacheOptions cache = new KernelCacheOptions();

    @Mixin
    private KernelOptions kernel = new KernelOptions();

    @Option(names = "--verbose", description = "List every page state, and the side that has shown it.")
    private boolean verbose;

    @Option(
            names = "--record",
            paramLabel = "FILE",
            description = "If the run passes, write the arrows of the state diagrams that Linux took.")
    private @Nullable Path arrowsFile;

    /**
     * @throws BadInput if a workload is unknown, or the model does not describe this release of Linux
     * @throws Unsupported if the guest does not start, crashes or cannot be observed
     */
    @Override
    public Integer call() {
        Output.checkWritableFile("--record", arrowsFile);
        if (arrowsFile != null && !isChosen(ARROW_WORKLOADS)) {
            throw new BadInput("--record: needs " + ARROW_WORKLOADS + ", not only " + String.join(", ", names));
        }
        List<KernelWorkload> workloads = chosenWorkloads();
        Setup.Prepared bootableKernel;
        ConformanceReport report;
        try (ProgressReporter progress = progressReporter("conform")) {
            bootableKernel = kernel.prepare(cache.cache(), this, progress);
            report = compare(workloads, bootableKernel, progress);
        } catch (GuestException | Runner.Crash e) {
            throw new Unsupported(String.valueOf(e.getMessage()));
        }
        String release = bootableKernel.image().release();
        TestResult result = VerdictTable.judge(ModelComparison.of(report, release));
        if (result.verdict() == Verdict.PASS) {
            writeArrowsIfRequested(report, release);
        }
        if (verbose) {
            print(report.stateLines());
        }
        if (!root().quiet()) {
            print(report.lines(colours()));
        }
        printVerdictLine(result.verdict(), result.text());
        return result.verdict().exitCode();
    }

    private void writeArrowsIfRequested(ConformanceReport report, String release) {
        Path file = arrowsFile;
        if (file != null) {
            Output.write(file, report.results().arrowsSeenOnLinux(release).text());
        }
    }

    private List<KernelWorkload> chosenWorkloads() {
        List<KernelWorkload> workloads = new ArrayList<>();
        for (KernelWorkload workload : KernelWorkload.standard()) {
            if (isChosen(workload.name()) || (workload.recordsArrows() && isChosen(ARROW_WORKLOADS))) {
                workloads.add(workload);
            }
        }
        workloads.addAll(LitmusWorkloads.fromRepository(this::isChosen));
        rejectUnknownNames(workloads);
        return workloads;
    }

    private void rejectUnknownNames(List<KernelWorkload> found) {
        List<String> foundNames = found.stream().map(KernelWorkload::name).toList();
        for (String name : names) {
            if (!foundNames.contains(name) && !name.equals(ARROW_WORKLOADS)) {
                throw new BadInput("conform: found '" + name
                        + "', expected a workload such as zram, or a litmus test such as adi/fork");
            }
        }
    }

    private boolean isChosen(String name) {
        return names.isEmpty() || names.contains(name);
    }

    private ConformanceReport compare(
            List<KernelWorkload> workloads, Setup.Prepared bootableKernel, Progress progress) {
        LinuxRelease release = LinuxRelease.ofKernel(bootableKernel.image().release());
        if (release == null) {
            throw new BadInput("--kernel: found " + bootableKernel.image().release()
                    + ", expected a release that the model follows, such as 6.12 or 7.3");
        }
        progress.at("reading the kernel's layout", /* done= */ 0, /* total= */ 0);
        try (ObservedKernel linux = ObservedKernel.boot(bootableKernel.vm())) {
            // UsualChoices gives this release's operations, and its policy unless a workload allows every policy.
            Conformance conformance = new Conformance(linux, UsualChoices.of(release), progress);
            for (KernelWorkload workload : workloads) {
                conformance.search(workload);
            }
            ConformanceReport report = ConformanceReport.of(conformance, release);
            // A partial run must not report that a known difference is gone: an omitted workload might still show it.
            boolean ranAllWorkloads = names.isEmpty();
            return ranAllWorkloads ? report : report.forPartialRun();
        }
    }
}
