package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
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

    /** Configures the guest of a kernel that pagetwin has built, from its config and the user's options. */
    private static final class BuiltKernelVm {
        /** With 4 KB pages and the default config, each NUMA node gets one unit. */
        private static final int UNIT_MEGABYTES = 96;

        /** The default image is far smaller than this, and so adds nothing. */
        private static final long IMAGE_BYTES_PER_UNIT = 16 << 20;

        private BuiltKernelVm() {}

        static VmConfig of(Build build, LinuxTarget target) {
            String config = Directories.readLatin1(build.config());
            // The kernel needs no modules, so this directory need not exist.
            Path modules = build.directory().resolve("no-modules");
            KernelImage image = new KernelImage(build.release(), build.release(), build.image(), modules);
            int megabytes = nodeMegabytes(config, build.image().toFile().length());
            MemoryOptions memory = MemoryOptions.of(config).withCmaAtLeast(megabytes);
            // KASAN's quarantine holds on to freed slab objects, which would count as leaked. "slub_debug=-" turns the
            // check for slab leaks off.
            String slabParameter = hasSoftwareKasan(config) ? "slub_debug=- " : "";
            VmConfig vm = target.setup().configureGuest(image, megabytes + memory.cmaMegabytes());
            return vm.withParameters(slabParameter
                            + memory.parameters(vm.megabytes())
                            + target.request().append())
                    .withLayout(build.layout())
                    .withSettings(target.request().settings());
        }

        /** Larger pages, debugging and a large image each need more. */
        private static int nodeMegabytes(String config, long imageBytes) {
            int unitsForPageSize;
            if (config.contains("CONFIG_ARM64_64K_PAGES=y")) {
                unitsForPageSize = 4;
            } else if (config.contains("CONFIG_ARM64_16K_PAGES=y")) {
                unitsForPageSize = 2;
            } else {
                unitsForPageSize = 1;
            }
            boolean debug = hasSoftwareKasan(config) || config.contains("CONFIG_LOCKDEP=y");
            int unitsForDebugging = debug ? 2 : 0;
            int unitsForImage = (int) (imageBytes / IMAGE_BYTES_PER_UNIT);
            return UNIT_MEGABYTES * (unitsForPageSize + unitsForDebugging + unitsForImage);
        }

        /** The mode with hardware tags does not count, since it has neither a quarantine nor shadow memory. */
        private static boolean hasSoftwareKasan(String config) {
            return config.contains("CONFIG_KASAN=y")
                    && !MemoryOptions.of(config).hardwareKasan();
        }
    }
}
