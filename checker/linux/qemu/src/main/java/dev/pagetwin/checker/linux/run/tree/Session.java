package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.StockBaselines;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.run.KernelBoot;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.KernelTarget;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.SearchSettings;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One round of booting and testing the kernels of a patch series, with its budget, settings and summary.
 * {@code linux check} has one session for its first search for failures. It may search again, to cover the lines that
 * the series deletes, or with lockdep. Each such search gets a session of its own from {@link #forFurtherSearch}.
 *
 * @param summary receives the results and the notes
 * @param attribution collects the failures to bisect, for all sessions of a command
 */
record Session(
        BuiltSeries kernels,
        RunContext context,
        SearchSettings settings,
        KernelSummary summary,
        Attribution attribution) {
    /** Creates the first session of a command, with the user's own budget and settings. */
    static Session first(BuiltSeries kernels, RunContext context, KernelSummary summary) {
        return new Session(kernels, context, kernels.target().search(), summary, new Attribution(context));
    }

    /**
     * Creates the session of a further search, with its own summary, and its own progress bar labelled {@code name}.
     * Its results are not saved for {@code --resume}.
     */
    Session forFurtherSearch(String name, Budget budget) {
        RunContext own = context.withBudget(budget).withProgress(OverallProgress.restartedFor(context, name));
        return new Session(kernels, own, settings.withoutResume(), summary.forFurtherSearch(), attribution);
    }

    Session withBudget(Budget budget) {
        return new Session(kernels, context.withBudget(budget), settings, summary, attribution);
    }

    Session withKernels(BuiltSeries others) {
        return new Session(others, context, settings, summary, attribution);
    }

    LinuxTarget.Request request() {
        return kernels.target().request();
    }

    Series series() {
        return kernels.series();
    }

    /** The QEMU guest for a kernel that was built with none, some or all of the patches. */
    VmConfig vm(Build build) {
        return BuiltKernelVm.of(build, kernels.target());
    }

    /** Whether more search could change the verdict: no result fails the run, and no stop is requested. */
    boolean canStillPass(SeriesResults results) {
        return !context.stop().shouldStop() && results.tests().stream().noneMatch(context::failsRun);
    }

    /**
     * Boots a kernel, detects its features, and runs a command on it. Returns null if the boot or the detection fails.
     *
     * @param base the kernel without the series, to compare failures with; or null
     */
    @Nullable
    KernelRun run(VmConfig vm, Runner runner, @Nullable BaseKernel base, Consumer<KernelRun> command) {
        LinuxTarget.Request request = request();
        KernelTarget target = new KernelTarget(
                vm,
                base == null ? null : base.vm(),
                request.replayOptions(),
                knownBugs(),
                settings,
                kernels.target().counterexampleFiles(),
                request.verbose(),
                request.failFast());
        return KernelBoot.bootAndRun(target, runner, base == null ? null : base.runner(), context, summary, command);
    }

    /**
     * Returns the files that list the known bugs of released kernels.
     *
     * <p>Without patches, a listed bug does not fail the run. So only the lists for this kernel's stable series, such
     * as 6.12, are used.
     *
     * <p>With patches, the lists of all releases are used. A listed bug then excuses a failure only if that runs no
     * changed line or does not repeat. Otherwise pagetwin merely tries harder to reproduce it without the series.
     */
    private List<Path> knownBugs() {
        return series().patches().isEmpty()
                ? StockBaselines.ofSeries(kernels.patched().release())
                : StockBaselines.all();
    }
}
