package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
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
 * Builds a kernel in the quickest way that is safe, and stores it in the cache. The ways are:
 *
 * <ul>
 *   <li>a <em>relink</em>, which only compiles the edited files and links. It is used if just a few ordinary C files
 *       have changed since the last kernel;
 *   <li>otherwise a <em>whole make</em>, which walks all Makefiles. It starts with the files that are likely to have an
 *       error.
 * </ul>
 *
 * <p>The caller, {@link SeriesBuilds}, has locked the workspace (the build directory). It has also chosen the
 * workspace's <em>active set</em>: the object files of an earlier build, from which make starts. A {@link KernelJob}
 * describes the kernel to build. That is either the <em>base</em>, the tree without the patch series, or the tree after
 * a patch.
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

    /** The error with which the base failed to compile, if it did. The series may still fix it. */
    private @Nullable CompileError errorInBase;

    KernelCompiler(SeriesWorkspace seriesWorkspace, Toolchain tools, BuildProgress progress) {
        this.seriesWorkspace = seriesWorkspace;
        this.workspace = seriesWorkspace.workspace();
        this.tools = tools;
        this.progress = progress;
    }

    /** Whether an earlier call of {@link #compile} has found that the base does not compile. */
    boolean isBaseBroken() {
        return errorInBase != null;
    }

    /** Builds a job's kernel and caches it. Returns the number of files compiled. */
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

    /**
     * Whether a relink can replace a whole make. Only a few files may have been edited, and each must be either an
     * ordinary C file of the kernel, or unused.
     */
    private boolean canRelink(Set<String> edited) throws IOException {
        if (edited.size() > FEW_FILES) {
            return false;
        }
        Set<String> others = new TreeSet<>(edited);
        others.removeIf(this::isOrdinaryCFile);
        return others.isEmpty() || areUnused(others);
    }

    /** Whether a C file has an object, and is known not to be part of any program that the build itself runs. */
    private boolean isOrdinaryCFile(String path) {
        return SeriesVersions.isOnlyKernelCode(path) && hasObject(path);
    }

    /** Whether all these files are C files that the config leaves out, and that no other file includes. */
    private boolean areUnused(Set<String> paths) throws IOException {
        if (!paths.stream().allMatch(this::isLeftOutByConfig)) {
            return false;
        }
        BuildRecords records = new BuildRecords(workspace);
        Set<String> readByCompiler = records.inputs(records.targets(tools));
        return Collections.disjoint(paths, readByCompiler);
    }

    /** Whether a path is a C file of the kernel from which no object was compiled. */
    private boolean isLeftOutByConfig(String path) {
        return KERNEL_C_FILE.matcher(path).matches() && !hasObject(path);
    }

    /**
     * Builds the Image with a whole make, and returns the number of files compiled. Normally a first pass compiles the
     * {@link #likelyBrokenFiles}, so that an error shows early. That pass is skipped if we know that the changed
     * headers affect only a few objects.
     */
    private int buildImage(KernelJob job, Make make) throws IOException {
        List<String> affected = objectsAffectedByHeaders();
        boolean areFewKnownToBeAffected = !affected.isEmpty() && affected.size() <= FEW_FILES;
        return areFewKnownToBeAffected ? make.buildImageInOnePass(affected) : make.buildImage(likelyBrokenFiles(job));
    }

    /**
     * Returns the objects that the comparison of headers found not reusable, as paths without {@code .o}. The result is
     * empty if {@link HeaderSetBuilder} has not analysed the headers.
     */
    private List<String> objectsAffectedByHeaders() throws IOException {
        // The analysis has stored a line for each object. From "mm/rmap.o: the preprocessor warns", we take "mm/rmap".
        String objectsWithReasons = workspace.activeSet().get(State.REASONS);
        return objectsWithReasons.lines().map(line -> line.split("\\.o: ")[0]).toList();
    }

    /**
     * Returns the files that are most likely to have an error:
     *
     * <ul>
     *   <li>the C files that the job's patches change;
     *   <li>if the base has failed to compile, the files in which it failed;
     *   <li>otherwise, if the job is the base, some of the files that were edited since the base was last built.
     * </ul>
     */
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

    /** Whether a path is a C or assembly file, and the active set has its object file. */
    boolean hasObject(String path) {
        String object = path.replaceFirst("[cS]$", "o");
        return SeriesVersions.isCOrAssembly(path)
                && Files.exists(workspace.objects().resolve(object));
    }
}
