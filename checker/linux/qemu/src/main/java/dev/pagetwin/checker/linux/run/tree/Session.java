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

/** One round of testing a series, with its own budget and summary. All sessions share {@code attribution}. */
record Session(
        BuiltSeries kernels,
        RunContext context,
        SearchSettings settings,
        KernelSummary summary,
        Attribution attribution) {
    static Session first(BuiltSeries kernels, RunContext context, KernelSummary summary) {
        return new Session(kernels, context, kernels.target().search(), summary, new Attribution(context));
    }

    /** The results of a further search are not saved for {@code --resume}. */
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

    VmConfig vm(Build build) {
        return BuiltKernelVm.of(build, kernels.target());
    }

    boolean canStillPass(SeriesResults results) {
        return !context.stop().shouldStop() && results.tests().stream().noneMatch(context::failsRun);
    }

    /** Returns null if the boot or a feature probe fails. */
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
     * Without patches, a listed bug does not fail the run, so only this stable series' lists are used. With patches,
     * those of all releases are: a listed bug then excuses only a failure that runs no changed line or does not repeat.
     */
    private List<Path> knownBugs() {
        return series().patches().isEmpty()
                ? StockBaselines.ofSeries(kernels.patched().release())
                : StockBaselines.all();
    }
}
