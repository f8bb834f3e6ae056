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
 * One round of booting and testing the kernels of a series, with its budget, settings and summary. A check has one
 * session for its first search. Each further search, for deleted lines or with lockdep, gets a session of its own from
 * {@link #forFurtherSearch}.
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
    /** The session that the user has asked for. */
    static Session first(BuiltSeries kernels, RunContext context, KernelSummary summary) {
        return new Session(kernels, context, kernels.target().search(), summary, new Attribution(context));
    }

    /** The session of a further search, with its own summary and progress. {@code --resume} does not save it. */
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

    /** The guest for one version of the series. */
    VmConfig vm(Build build) {
        return BuiltKernelVm.of(build, kernels.target());
    }

    /** Whether more search could change the verdict: nothing has failed, and the user has not interrupted. */
    boolean canStillPass(SeriesResults results) {
        return !context.stop().shouldStop() && results.tests().stream().noneMatch(context::failsRun);
    }

    /** Boots and probes a kernel, and runs a command on it. Returns null if it does not boot. */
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
     * The files that list the known bugs of released kernels. Without patches, those of this kernel's release excuse a
     * failure. With patches, the lists only make triage try harder to reproduce a failure on the base, so those of all
     * releases are used.
     */
    private List<Path> knownBugs() {
        return series().patches().isEmpty()
                ? StockBaselines.ofSeries(kernels.patched().release())
                : StockBaselines.all();
    }
}
