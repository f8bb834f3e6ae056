package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.guest.vm.MemoryOptions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.BuiltTree;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.CompileError;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.kbuild.MiddlePatch;
import dev.pagetwin.checker.linux.series.kbuild.Warning;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The two kernels of a patch series, built: the base (without the patches) and the patched kernel. {@link #of} builds
 * them, and reports two things that do not change the verdict: new compiler warnings, and patches in the middle of the
 * series after which the tree does not compile. The record also maps changed lines to instructions, and configures the
 * QEMU guest for each kernel.
 *
 * @param target the user's request, and the tools for it
 * @param builder builds the kernels with only some of the patches, for bisection
 * @param base null if there is no patch, or the base does not build
 * @param stacks finds the source files and lines for stack traces of the patched kernel
 * @param coverages caches the results of {@link #coverage}, since reading a kernel's debug information takes seconds
 */
record BuiltSeries(
        LinuxTarget target,
        Series series,
        KernelBuilder builder,
        @Nullable Build base,
        Build patched,
        Stacks stacks,
        Map<Changes, PatchCoverage> coverages)
        implements BuiltTree {
    /** The share of the remaining progress bar that the first kernel build takes. */
    private static final double FIRST_BUILD_PROGRESS = 0.3;

    /** The share of the remaining progress bar that the patched kernel takes after its base. */
    private static final double SECOND_BUILD_PROGRESS = 0.2;

    /** The memory of each NUMA node of the guest, with 4 KB pages and the default config. */
    private static final int NODE_MEGABYTES = 96;

    /**
     * For each 16 MB of the kernel image, a node gets another {@link #NODE_MEGABYTES}. The default image is far smaller
     * than that.
     */
    private static final long LARGE_IMAGE = 16 << 20;

    BuiltSeries(LinuxTarget target, Series series, KernelBuilder builder, @Nullable Build base, Build patched) {
        this(
                target,
                series,
                builder,
                base,
                patched,
                new Stacks(patched, target.setup().toolchain()),
                new HashMap<>());
    }

    /** The key of a cached coverage map: a series, and the kernel that has it applied. */
    record Changes(Series series, Build build) {}

    /**
     * Builds both kernels, and adds the compiler's findings to the summary.
     *
     * @throws BadInput if the base builds, and the patched kernel does not
     * @throws Unsupported if neither kernel builds
     */
    static BuiltSeries of(
            LinuxTarget target, Series series, KernelBuilder builder, RunContext context, KernelSummary summary) {
        OverallProgress.stage(context, FIRST_BUILD_PROGRESS);
        Build base = null;
        if (!series.patches().isEmpty()) {
            // Compile the changed files first, so that an error in them shows before the long build of the base.
            builder.compileChanged(series);
            try {
                base = builder.build(series, series.base());
                OverallProgress.stage(context, SECOND_BUILD_PROGRESS);
            } catch (BadInput baseError) {
                summary.line(Topic.BASE, "does not build, so failures cannot be blamed on the series");
                baseError.lines().forEach(line -> summary.line(Topic.BASE, line));
                summary.caveat("the base does not build");
                summary.line(Topic.BASE, "without a base, warnings and the patches before the last are not checked");
                return reportBuilds(
                        target,
                        series,
                        builder,
                        /* base= */ null,
                        buildDespiteBrokenBase(builder, series, baseError),
                        summary);
            }
        }
        return reportBuilds(target, series, builder, base, builder.build(series, series.patched()), summary);
    }

    /** Adds the notes on the finished builds to the summary, and returns the kernels. */
    private static BuiltSeries reportBuilds(
            LinuxTarget target,
            Series series,
            KernelBuilder builder,
            @Nullable Build base,
            Build patched,
            KernelSummary summary) {
        if (base != null) {
            // A middle patch is any patch before the last. The tree should compile after each patch.
            builder.middlePatches(series, base, patched).forEach(patch -> reportMiddlePatch(patch, series, summary));
            List<Warning> warnings = builder.newWarnings(series, base, patched);
            warnings.forEach(warning -> summary.line(Topic.WARNING, warning.text()));
            if (!warnings.isEmpty()) {
                summary.caveat(Phrases.count(warnings.size(), "new compiler warning"));
            }
        }
        summary.detail(Topic.BUILD, "Image " + Digest.of(patched.imageBytes()));
        if (base != null) {
            summary.detail(Topic.BUILD, "Image " + Digest.of(base.imageBytes()) + " of the base");
        }
        summary.detail(Topic.TOOLS, "kernel: " + target.setup().toolchain().version());
        LinuxTarget.Request request = target.request();
        // Describe the configuration in one line, such as "default, built with clang".
        StringBuilder config = new StringBuilder(Objects.toString(request.config(), "default"));
        if (request.debug() != DebugOptions.NONE) {
            config.append(", ").append(request.debug().label());
        }
        if (target.setup().toolchain().llvm() != null) {
            config.append(", built with clang");
        }
        patched.notes().forEach(note -> config.append("; ").append(note));
        summary.line(Topic.CONFIG, config.toString());
        return new BuiltSeries(target, series, builder, base, patched);
    }

    /** Maps the changed lines to instructions of the patched kernel. */
    PatchCoverage coverage() {
        return coverage(series, patched);
    }

    /**
     * Maps the lines that {@code changes} adds to the instructions of {@code build}, a kernel that has these changes.
     */
    PatchCoverage coverage(Series changes, Build build) {
        return coverages.computeIfAbsent(
                new Changes(changes, build),
                unused -> PatchCoverage.of(
                        target.request().tree(),
                        changes,
                        build,
                        target.setup().toolchain(),
                        target.request().setNames()));
    }

    /**
     * Adds source files and line numbers to the stack traces in a result of the patched kernel. The result for a known
     * failure stays as it is.
     */
    TestResult withLines(TestResult test) {
        return test.known() ? test : test.withDetail(stacks.withSourceLines(test.detail()));
    }

    /** Whether lockdep checks the order of locks in the patched kernel. */
    boolean provesLocking() {
        return Directories.text(patched.config()).contains("CONFIG_PROVE_LOCKING=y");
    }

    @Override
    public boolean noFunctionalChange() {
        return target.request().noFunctionalChange();
    }

    @Override
    public List<String> changedFiles() {
        return series.changes().stream().map(Series.FileChange::path).toList();
    }

    /** The guest for one of the kernels, with the user's settings. */
    VmConfig vm(Build build) {
        String config = Directories.text(build.config());
        // The kernel needs no modules, so this directory need not exist.
        Path modules = build.directory().resolve("no-modules");
        KernelImage image = new KernelImage(build.release(), build.release(), build.image(), modules);
        int megabytes = nodeMegabytes(config, build.image().toFile().length());
        // The boot options for memory that this config asks for. If they include a CMA area, beside() makes that area
        // as large as the other memory of its node.
        MemoryOptions memory = MemoryOptions.of(config).beside(megabytes);
        // KASAN's quarantine keeps freed slab objects, which would count as leaked. So turn slab debugging off.
        String slabParameter = hasSoftwareKasan(config) ? "slub_debug=- " : "";
        VmConfig vm = target.setup().vm(image, megabytes + memory.cmaMegabytes());
        return vm.withParameters(slabParameter
                        + memory.parameters(vm.megabytes())
                        + target.request().append())
                // The layout has the addresses and offsets by which the kernel's structures are read from outside.
                .withLayout(build.layout())
                .withSettings(target.request().settings());
    }

    /**
     * Whether the config has a software mode of KASAN. The mode with hardware tags does not count, since it has neither
     * a quarantine nor shadow memory.
     */
    private static boolean hasSoftwareKasan(String config) {
        return config.contains("CONFIG_KASAN=y") && !MemoryOptions.of(config).hardwareKasan();
    }

    /** The memory of each NUMA node. Larger pages, debugging and a large image each need more. */
    private static int nodeMegabytes(String config, long imageBytes) {
        // The memory is counted in units of NODE_MEGABYTES.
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
        int unitsForImage = (int) (imageBytes / LARGE_IMAGE);
        return NODE_MEGABYTES * (unitsForPageSize + unitsForDebugging + unitsForImage);
    }

    /** The base if it was built, and otherwise the patched kernel. */
    @Override
    public Build first() {
        return Objects.requireNonNullElse(base, patched);
    }

    /**
     * Builds the patched kernel although the base does not build, since the series may repair it. The files that broke
     * the base are compiled first, so a second failure takes only seconds.
     */
    private static Build buildDespiteBrokenBase(KernelBuilder builder, Series series, BadInput baseError) {
        try {
            return builder.build(series, series.patched());
        } catch (CompileError e) {
            // If the compiler has rejected both kernels, the series is not to blame, and the run is inconclusive. The
            // error with the series is shown only if it differs from the base's error.
            if (!(baseError instanceof CompileError base)) {
                throw e;
            }
            throw new Unsupported("INCONCLUSIVE: the tree does not build without the series either\n"
                    + base.getMessage()
                    + (e.output().equals(base.output()) ? "" : "\nwith the series, " + e.getMessage()));
        }
    }

    /** Tells the summary whether the tree compiles after a patch in the middle of the series. */
    private static void reportMiddlePatch(MiddlePatch patch, Series series, KernelSummary summary) {
        String number = "patch " + patch.number() + "/" + series.patches().size();
        String name = number + " " + series.patches().get(patch.number() - 1).subject();
        if (patch.status() == MiddlePatch.Status.COMPILES) {
            String tested = patch.files() == 0
                    ? "no file needed a test of its own"
                    : "no error in " + Phrases.count(patch.files(), "file") + " with -fsyntax-only";
            summary.detail(Topic.BUILD, name + ": " + tested + "; not linked");
            return;
        }
        boolean isBroken = patch.status() == MiddlePatch.Status.BROKEN;
        Topic topic = isBroken ? Topic.BROKEN : Topic.SKIPPED;
        if (isBroken) {
            summary.caveat(number + " does not compile");
        }
        summary.line(topic, name + (isBroken ? ": does not compile" : ": not compiled"));
        // The terminal gets only the compiler's first error, or all output if no line has an error. The complete report
        // gets every line.
        List<String> firstError = patch.output().stream()
                .filter(line -> line.contains("error: "))
                .limit(1)
                .toList();
        for (String line : patch.output()) {
            if (firstError.isEmpty() || firstError.contains(line)) {
                summary.line(topic, line);
            } else {
                summary.detail(topic, line);
            }
        }
    }
}
