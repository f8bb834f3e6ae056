package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.KernelCacheOptions;
import dev.pagetwin.checker.cli.options.KernelOptions;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.conform.CallSpace;
import dev.pagetwin.checker.linux.conform.Conformance;
import dev.pagetwin.checker.linux.conform.ConformanceReport;
import dev.pagetwin.checker.linux.conform.ModelLimit;
import dev.pagetwin.checker.linux.conform.ObservedKernel;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.setup.Setup;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code pagetwin conform}. */
@CommandLine.Command(
        name = "conform",
        hidden = true,
        header = "Check the model against a stock kernel.",
        description = "Makes the same calls on Linux and in the model. The model must reach every page state and "
                + "every change of state that Linux shows. This tests pagetwin, not the kernel.",
        footer = {"", "Example:", "  pagetwin conform --kernel 6.12"})
final class ConformCommand extends Command {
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
    private @Nullable Path recording;

    /**
     * @throws BadInput if an option does not apply, or the model does not follow the kernel's release
     * @throws Unsupported if the guest does not start, crashes or cannot be observed
     */
    @Override
    public Integer call() {
        reject("with conform", "--fail-fast", "--strategy");
        Output.checkFile("--record", recording);
        Setup.Prepared prepared;
        ConformanceReport report;
        try (ProgressReporter progress = progressReporter("conform")) {
            prepared = kernel.prepare(cache.cache(), this, progress);
            report = compare(prepared, progress);
        } catch (GuestException | Runner.Crash e) {
            throw new Unsupported(String.valueOf(e.getMessage()));
        }
        Path file = recording;
        if (file != null && report.verdict() == Verdict.PASS) {
            Output.write(
                    file, report.search().arrows(prepared.image().release()).text());
        }
        if (verbose) {
            print(report.states());
        }
        if (!root().quiet()) {
            print(report.lines(paint()));
        }
        conclude(report.verdict(), report.conclusion(prepared.image().release()));
        return report.verdict().exitCode();
    }

    private ConformanceReport compare(Setup.Prepared prepared, Progress progress) {
        LinuxRelease release = LinuxRelease.ofKernel(prepared.image().release());
        if (release == null) {
            throw new BadInput("--kernel: found " + prepared.image().release()
                    + ", expected a release that the model follows, such as 6.12 or 7.3");
        }
        progress.at("reading the kernel's layout", 0, 0);
        try (ObservedKernel linux = ObservedKernel.boot(prepared.vm())) {
            Conformance conformance = new Conformance(linux, release::takes, progress);
            for (CallSpace space : CallSpace.standard()) {
                conformance.search(space);
            }
            return new ConformanceReport(conformance, ModelLimit.of(release));
        }
    }
}
