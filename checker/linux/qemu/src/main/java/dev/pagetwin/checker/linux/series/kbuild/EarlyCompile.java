package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/** Shows a compile error in a series within seconds, by compiling its files before the long build of the base. */
record EarlyCompile(Series series, SeriesWorkspace seriesWorkspace) {
    /** @throws BadInput if the files fail to compile with the series, but compile without it */
    void compileChanged() throws IOException {
        Set<String> sources = seriesWorkspace.versions().changedFiles(series.patched());
        sources.removeIf(path -> !SeriesVersions.isCOrAssembly(path));
        if (series.patched().equals(series.base()) || seriesWorkspace.hasBaseObjects()) {
            return;
        }
        Path patchedKernel = seriesWorkspace.kernelDirectory(seriesWorkspace.jobFor(series.patched()));
        seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(patchedKernel), () -> {
            // Compiling early gains nothing if the base builds quickly. If it cannot generate its headers, its real
            // build reports that.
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

    /** With no files, whether the base can generate its headers. */
    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            compileOnly(series.base(), sources);
            return true;
        } catch (BadInput _) {
            // The real build of the base will report this error.
            return false;
        }
    }

    /** With no files, only builds kbuild's own tools and the generated headers. */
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
