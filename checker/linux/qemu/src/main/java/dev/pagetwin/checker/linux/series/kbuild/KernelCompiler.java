package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds a kernel in the quickest safe way, and caches it: by a <em>relink</em> if just a few ordinary C files have
 * changed, or else by a <em>whole make</em>. The caller has locked the workspace and chosen its active set.
 */
final class KernelCompiler {
    /** A change of at most this many files counts as small, and is built with shortcuts such as a relink. */
    static final int FEW_FILES = 30;

    /** A C file outside {@code scripts/} and {@code tools/}, which hold programs that run on the build machine. */
    private static final Pattern KERNEL_C_FILE = Pattern.compile("(?!scripts/|tools/).*\\.c");

    private final SeriesWorkspace seriesWorkspace;
    private final Workspace workspace;
    private final Toolchain tools;
    private final BuildProgress progress;

    /** The series may still fix it. */
    private @Nullable CompileError errorInBase;

    KernelCompiler(SeriesWorkspace seriesWorkspace, Toolchain tools, BuildProgress progress) {
        this.seriesWorkspace = seriesWorkspace;
        this.workspace = seriesWorkspace.workspace();
        this.tools = tools;
        this.progress = progress;
    }

    boolean isBaseBroken() {
        return errorInBase != null;
    }

    /** Returns the number of files compiled. */
    int compile(KernelJob job) throws IOException {
        try {
            boolean lastBuildCompleted = workspace.activeSet().hasCompleteBuild();
            SeriesWorkspace.ConfiguredVersion configured = seriesWorkspace.configure(job, job.changedCFiles());
            Make make = configured.make();
            Set<String> editedSinceLastMake = configured.edited();
            boolean isRelinkEnough =
                    lastBuildCompleted && configured.hasSameBuildRules() && canRelink(editedSinceLastMake);
            int compiled = isRelinkEnough ? make.relink(editedSinceLastMake) : buildImage(job, make);
            workspace.activeSet().set(State.BUILT, job.key());
            storeInCache(job, make, configured.notes());
            return compiled;
        } catch (CompileError e) {
            if (isBase(job)) {
                errorInBase = e;
                progress.announce("without the series, " + e.lines().get(0));
            }
            throw e;
        }
    }

    private boolean isBase(KernelJob job) {
        // The base has only one job object.
        return job == seriesWorkspace.baseJob();
    }

    private void storeInCache(KernelJob job, Make make, List<String> configNotes) throws IOException {
        Path entry = seriesWorkspace.kernelDirectory(job);
        // An intact kernel in the cache is not replaced, as another run may be booting it.
        if (!CachedKernel.isIntact(entry)) {
            workspace
                    .cache()
                    .publish(entry, directory -> CachedKernel.store(directory, make, tools, job.name(), configNotes));
        }
    }

    private boolean canRelink(Set<String> edited) throws IOException {
        if (edited.size() > FEW_FILES) {
            return false;
        }
        Set<String> others = new TreeSet<>(edited);
        others.removeIf(this::isOrdinaryCFile);
        return others.isEmpty() || areUnused(others);
    }

    private boolean isOrdinaryCFile(String path) {
        return SeriesVersions.isOnlyKernelCode(path) && hasObject(path);
    }

    private boolean areUnused(Set<String> paths) throws IOException {
        if (!paths.stream().allMatch(this::isLeftOutByConfig)) {
            return false;
        }
        BuildRecords records = new BuildRecords(workspace);
        Set<String> readByCompiler = records.inputs(records.targets(tools));
        return Collections.disjoint(paths, readByCompiler);
    }

    private boolean isLeftOutByConfig(String path) {
        return KERNEL_C_FILE.matcher(path).matches() && !hasObject(path);
    }

    /**
     * Returns the number of files compiled. The {@link #likelyBrokenFiles} come first, so that an error shows early.
     */
    private int buildImage(KernelJob job, Make make) throws IOException {
        List<String> affected = objectsAffectedByHeaders();
        boolean areFewKnownToBeAffected = !affected.isEmpty() && affected.size() <= FEW_FILES;
        return areFewKnownToBeAffected ? make.buildImageInOnePass(affected) : make.buildImage(likelyBrokenFiles(job));
    }

    private List<String> objectsAffectedByHeaders() throws IOException {
        // From the line "mm/rmap.o: the preprocessor warns", take "mm/rmap".
        String objectsWithReasons = workspace.activeSet().get(State.REASONS);
        return objectsWithReasons.lines().map(line -> line.split("\\.o: ")[0]).toList();
    }

    private Set<String> likelyBrokenFiles(KernelJob job) {
        Set<String> suspects = new TreeSet<>(job.changedCFiles());
        CompileError broken = errorInBase;
        if (broken != null) {
            suspects.addAll(broken.sources());
        } else if (isBase(job)) {
            seriesWorkspace.editedInBase().stream()
                    .filter(this::hasObject)
                    .limit(FEW_FILES)
                    .forEach(suspects::add);
        }
        return suspects;
    }

    boolean hasObject(String path) {
        String object = path.replaceFirst("[cS]$", "o");
        return SeriesVersions.isCOrAssembly(path)
                && Files.exists(workspace.objects().resolve(object));
    }
}
