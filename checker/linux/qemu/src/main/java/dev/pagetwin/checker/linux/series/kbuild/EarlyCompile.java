package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Shows the user a compile error in a patch series within seconds. Normally pagetwin first builds the <em>base</em>,
 * the tree without the series, and that takes long. So this class compiles just the files that the series changes,
 * before the base is built. {@link KernelBuilder#compileChanged} is the caller.
 */
record EarlyCompile(Series series, SeriesWorkspace seriesWorkspace) {
    /**
     * Compiles the changed C and assembly files. Does nothing if the base is already built or will build quickly, since
     * the build of the patched kernel then shows the error soon enough.
     *
     * @throws BadInput if the files fail to compile with the series, but compile without it
     */
    void compileChanged() throws IOException {
        Set<String> sources = seriesWorkspace.versions().changedFiles(series.patched());
        sources.removeIf(path -> !SeriesVersions.isCOrAssembly(path));
        if (series.patched().equals(series.base()) || seriesWorkspace.hasBaseObjects()) {
            return;
        }
        Path patchedKernel = seriesWorkspace.kernelDirectory(seriesWorkspace.jobFor(series.patched()));
        seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(patchedKernel), () -> {
            // Compiling early gains nothing if the base will build quickly. And it is impossible if the base cannot
            // even generate its headers. The real build of the base will report that error.
            if (baseWillBuildQuickly() || !canGenerateBaseHeaders()) {
                return;
            }
            try {
                compileOnly(series.patched(), sources);
            } catch (BadInput e) {
                // The series is to blame only if the same files compile without it.
                if (compilesInBase(sources)) {
                    throw e;
                }
            }
        });
    }

    /** Whether an earlier run has built a tree that differs from the base in only a few C or assembly files. */
    private boolean baseWillBuildQuickly() throws IOException {
        if (!seriesWorkspace.baseObjects().hasCompleteBuild()) {
            return false;
        }
        Set<String> differingFiles = SourceCopy.differences(
                seriesWorkspace.baseObjects(), seriesWorkspace.baseJob().sources());
        return differingFiles.size() <= KernelCompiler.FEW_FILES
                && differingFiles.stream().allMatch(SeriesVersions::isCOrAssembly);
    }

    private boolean canGenerateBaseHeaders() throws IOException {
        return compilesInBase(Set.of());
    }

    /** Whether these files compile in the base. With no files, whether the base can generate its headers. */
    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            compileOnly(series.base(), sources);
            return true;
        } catch (BadInput _) {
            // The real build of the base will report this error.
            return false;
        }
    }

    /**
     * Compiles some source files. With no files, only builds kbuild's own tools and the generated headers.
     *
     * @param version the tree to compile them in: the base, or the patched tree
     */
    private void compileOnly(Overlay version, Set<String> sources) throws IOException {
        seriesWorkspace.activateObjectsFor(version);
        KernelJob job = seriesWorkspace.jobFor(version);
        Make make = seriesWorkspace.configure(job, job.changedCFiles()).make();
        if (sources.isEmpty()) {
            make.prepare();
        } else {
            make.compileOnly(sources);
        }
    }
}
