package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.KernelJobs.KernelJob;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Compiles the files that a series changes before the long build of the base (the tree without the series), so that the
 * user sees an error in them within seconds. {@link KernelBuilder#compileChanged} is the caller.
 */
record EarlyCompile(Series series, SeriesWorkspace seriesWorkspace) {
    /**
     * Compiles the changed files. If the base is already built this does nothing, since the build of a series begins
     * with those files anyway.
     *
     * @throws BadInput if the files compile only without the series
     */
    void compileChanged() throws IOException {
        Set<String> sources = seriesWorkspace.jobs().changedFiles(series.patched());
        sources.removeIf(path -> !KernelJobs.isCOrAssembly(path));
        if (series.patched().equals(series.base()) || seriesWorkspace.hasBaseObjects()) {
            return;
        }
        Path kernel = seriesWorkspace.kernelDirectory(seriesWorkspace.jobFor(series.patched()));
        seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(kernel), lockedDirectory -> {
            // The early pass is not worth its time if the base will build quickly. The pass is impossible if the base
            // cannot even generate its headers, and the real build of the base will report that error.
            if (isSmallRebase() || !canGenerateBaseHeaders()) {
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

    /** Whether this base differs in only a few C or assembly files from the base that the workspace has built last. */
    private boolean isSmallRebase() throws IOException {
        if (!seriesWorkspace.baseObjects().hasCompleteBuild()) {
            return false;
        }
        Set<String> differingFiles = SourceCopy.differences(
                seriesWorkspace.baseObjects(), seriesWorkspace.baseJob().sources());
        return differingFiles.size() <= KernelCompiler.FEW_FILES
                && differingFiles.stream().allMatch(KernelJobs::isCOrAssembly);
    }

    private boolean canGenerateBaseHeaders() throws IOException {
        return compilesInBase(Set.of());
    }

    /** Whether these files compile in the base. With no files, whether the base can generate its headers. */
    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            compileOnly(series.base(), sources);
            return true;
        } catch (BadInput e) {
            // The real build of the base will report this error.
            return false;
        }
    }

    /** Compiles some files of a version. With no files, only builds the host tools and generated headers. */
    private void compileOnly(Overlay version, Set<String> sources) throws IOException {
        seriesWorkspace.activateObjectsFor(version);
        KernelJob job = seriesWorkspace.jobFor(version);
        Make make = seriesWorkspace.configure(job, job.filesWithoutPch()).make();
        if (sources.isEmpty()) {
            make.prepare();
        } else {
            make.compileOnly(sources);
        }
    }
}
