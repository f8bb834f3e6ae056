package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.run.BuiltTree;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The two kernels of a patch series.
 *
 * @param base null if there is no patch, or the base does not build
 * @param coverages a cache, since reading a kernel's debug information takes seconds
 */
record BuiltSeries(
        LinuxTarget target,
        Series series,
        KernelBuilder builder,
        @Nullable Build base,
        Build patched,
        SourceLookup sourceLookup,
        Map<Changes, PatchCoverage> coverages)
        implements BuiltTree {

    BuiltSeries(LinuxTarget target, Series series, KernelBuilder builder, @Nullable Build base, Build patched) {
        this(
                target,
                series,
                builder,
                base,
                patched,
                new SourceLookup(patched, target.setup().toolchain()),
                new HashMap<>());
    }

    record Changes(Series series, Build build) {}

    PatchCoverage coverage() {
        return coverage(series, patched);
    }

    /**
     * Maps the lines that {@code changes} adds to the instructions of {@code build}, a kernel that has these changes.
     */
    PatchCoverage coverage(Series changes, Build build) {
        return coverages.computeIfAbsent(
                new Changes(changes, build),
                _ -> PatchCoverage.of(
                        target.request().tree(),
                        changes,
                        build,
                        target.setup().toolchain(),
                        target.request().settingsAndBootParameters()));
    }

    /** A failure that is known to occur without the series is returned unchanged. */
    TestResult withSourceLines(TestResult test) {
        return test.isKnownFailure() ? test : test.withDetail(sourceLookup.withSourceLines(test.detail()));
    }

    boolean hasLockdep() {
        return Directories.readLatin1(patched.config()).contains("CONFIG_PROVE_LOCKING=y");
    }

    @Override
    public boolean noFunctionalChange() {
        return target.request().noFunctionalChange();
    }

    @Override
    public List<String> changedFiles() {
        return series.changes().stream().map(Series.FileChange::path).toList();
    }

    @Override
    public Build baseOrPatched() {
        return Objects.requireNonNullElse(base, patched);
    }
}
