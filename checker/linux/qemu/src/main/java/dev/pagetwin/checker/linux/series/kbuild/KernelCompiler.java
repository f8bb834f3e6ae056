package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.KernelJobs.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds a kernel from the workspace's active objects in the quickest way that is safe, and stores it in the cache.
 * {@link SeriesBuilds} calls it with the workspace locked. The ways are:
 *
 * <ul>
 *   <li>a relink, if only a few ordinary C files have changed since the last kernel;
 *   <li>a whole make otherwise, which first compiles the files that are likely to have an error.
 * </ul>
 */
final class KernelCompiler {
    /** A change of at most this many files is small. The build then skips passes that pay off only for a large one. */
    static final int FEW_FILES = 30;

    /** A C file outside the directories of host programs. */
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

    /** Builds a kernel from the active objects and caches it. Returns the number of files compiled. */
    int compile(KernelJob job) throws IOException {
        try {
            boolean lastBuildCompleted = workspace.activeSet().hasCompleteBuild();
            SeriesWorkspace.ConfiguredVersion version = seriesWorkspace.configure(job, job.filesWithoutPch());
            Set<String> edited = version.edited();
            boolean isRelinkEnough = lastBuildCompleted && version.hasSameBuildRules() && canRelink(edited);
            int compiled = isRelinkEnough ? version.make().relink(edited) : buildImage(job, version.make());
            workspace.activeSet().set(State.BUILT, job.key());
            // An intact kernel in the cache is not replaced, as another run may be booting it.
            if (!CachedKernel.isIntact(seriesWorkspace.kernelDirectory(job))) {
                workspace
                        .cache()
                        .publish(
                                seriesWorkspace.kernelDirectory(job),
                                directory -> CachedKernel.store(
                                        directory, version.make(), tools, job.name(), version.notes()));
            }
            return compiled;
        } catch (CompileError e) {
            if (job == seriesWorkspace.baseJob()) {
                errorInBase = e;
                progress.announce("without the series, " + e.lines().get(0));
            }
            throw e;
        }
    }

    /**
     * Whether the quick {@link Make#relink}, which compiles the edited files and links, can replace a whole make. Each
     * edited file must be a C file of one of two kinds:
     *
     * <ul>
     *   <li>it is compiled into the kernel, and is no part of a program that the build runs on the host; or
     *   <li>the config leaves it out, and no other file includes it.
     * </ul>
     *
     * <p>{@link Make#relink} itself notices if a host program reads an edited file.
     */
    private boolean canRelink(Set<String> edited) throws IOException {
        if (edited.size() > FEW_FILES) {
            return false;
        }
        Set<String> mustBeLeftOut = new TreeSet<>(edited);
        // An edited file that is not compiled into the kernel is harmless only if the config leaves it out.
        mustBeLeftOut.removeIf(path -> KernelJobs.isNeverRunOnHost(path) && hasObject(path));
        if (mustBeLeftOut.isEmpty()) {
            return true;
        }
        BuildRecords records = new BuildRecords(workspace);
        if (!mustBeLeftOut.stream().allMatch(path -> KERNEL_C_FILE.matcher(path).matches() && !hasObject(path))) {
            return false;
        }
        // A C file without an object of its own may still be included by another file. So look for it among the files
        // that the compiler has read for the last kernel.
        return Collections.disjoint(mustBeLeftOut, records.inputs(records.targets(tools)));
    }

    /**
     * Builds the Image with a whole make, and returns the number of files compiled. Normally a first pass compiles the
     * {@link #likelyBrokenFiles}, so that an error shows early. That pass is skipped if {@link HeaderObjects} has found
     * that only a few objects need compiling.
     */
    private int buildImage(KernelJob job, Make make) throws IOException {
        List<String> objectsToCompile = objectsAffectedByHeaders();
        if (objectsToCompile.isEmpty() || objectsToCompile.size() > FEW_FILES) {
            return make.buildImage(likelyBrokenFiles(job));
        }
        return make.buildImageInOnePass(objectsToCompile);
    }

    /**
     * Returns the objects that must be compiled because of a changed header, as paths without {@code .o}. The list is
     * empty if {@link HeaderObjects} did not prepare the active set.
     */
    private List<String> objectsAffectedByHeaders() throws IOException {
        // A line is like "mm/rmap.o: the preprocessor warns".
        String reasons = workspace.activeSet().get(State.REASONS);
        return reasons.lines().map(line -> line.split("\\.o: ")[0]).toList();
    }

    /**
     * Returns the files that are most likely to have an error: the C files that the version changes, and the files in
     * which the base has failed to compile. For the base itself, these are some of the files that differ from the
     * workspace's previous tree.
     */
    private Set<String> likelyBrokenFiles(KernelJob job) {
        Set<String> suspects = new TreeSet<>(job.filesWithoutPch());
        CompileError broken = errorInBase;
        if (broken != null) {
            suspects.addAll(broken.sources());
        } else if (job == seriesWorkspace.baseJob()) {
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
        return KernelJobs.isCOrAssembly(path)
                && Files.exists(workspace.objects().resolve(object));
    }
}
