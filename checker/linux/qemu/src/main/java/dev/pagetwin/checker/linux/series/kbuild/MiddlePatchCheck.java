package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the kernel compiles after each patch of a series but the last, as {@code git bisect} needs. {@link
 * KernelBuilder#middlePatches} is the caller. It has already built the <em>base</em>, the tree without the series, and
 * the <em>patched</em> kernel, with the whole series. To be quick, this class builds no further kernel. For each patch:
 *
 * <ol>
 *   <li>It chooses the files that the patch may have broken. A changed header is tested through one C file that
 *       includes it.
 *   <li>The patch passes at once if the build of the patched kernel has already compiled these files with the same
 *       contents.
 *   <li>Otherwise the compiler checks the syntax of the files, and the result is cached.
 * </ol>
 */
record MiddlePatchCheck(SeriesWorkspace workspace, KernelJobs jobs, BuildCache cache) {
    /** An {@code #include} line. The group is the name of the included file. */
    private static final Pattern INCLUDE = Pattern.compile("(?m)^#\\s*include\\s*[<\"]([^>\"]+)");

    /** The C file through which a header is tested if no C file includes it directly. It reads most of mm's headers. */
    private static final String CENTRAL_FILE = "mm/memory.c";

    /** Checks the syntax of the affected files after each patch but the last, and returns the results in order. */
    List<MiddlePatch> middlePatches(Build base, Build patched) throws IOException {
        List<PlannedCheck> plan = planChecks(base, patched);
        // Unless all results are cached, run the missing checks on a throwaway copy of the base's object files.
        workspace.runOnScratchObjects(() -> plan.stream().allMatch(PlannedCheck::isDone), locked -> {
            for (PlannedCheck check : plan) {
                if (!check.isDone()) {
                    StateFiles.write(
                            check.resultFile(),
                            checkPatch(check.patchIndex(), check.sources()).text());
                }
            }
        });
        List<MiddlePatch> results = new ArrayList<>();
        for (PlannedCheck check : plan) {
            results.add(MiddlePatch.parse(/* number= */ check.patchIndex() + 1, StateFiles.read(check.resultFile())));
        }
        return results;
    }

    /**
     * The check of one patch.
     *
     * @param sources the files to check after the patch
     * @param resultFile where the cache keeps the result
     */
    private record PlannedCheck(int patchIndex, Set<String> sources, Path resultFile) {
        boolean isDone() {
            return Files.exists(resultFile);
        }
    }

    /**
     * Plans a check for each patch but the last. A check may be unnecessary, because the build of the patched kernel
     * has compiled the same files with the same contents. That check is recorded as passed at once.
     */
    private List<PlannedCheck> planChecks(Build base, Build patched) throws IOException {
        List<Series.Patch> patches = jobs.series().patches();
        // A single patch needs no check, so the costly search for includers is then skipped.
        Map<String, String> includerByFile = patches.size() > 1 ? findIncluders(patched) : Map.of();
        List<PlannedCheck> plan = new ArrayList<>();
        // The cache key of each check includes the key of the check before it. The checks run one after the other in
        // the same build directory, so the Makefiles of an earlier patch can influence the result of a later check.
        String key = Digest.of(base.directory().toString(), patched.directory().toString());
        for (int patchIndex = 0; patchIndex < patches.size() - 1; patchIndex++) {
            Set<String> sources = sourcesToCheck(patchIndex, includerByFile);
            boolean isAlreadyCompiled = isCompiledInPatchedKernel(patchIndex, sources, includerByFile);
            key = Digest.of(
                    key,
                    patches.get(patchIndex).after().toString(),
                    sources.toString(),
                    String.valueOf(isAlreadyCompiled));
            Path resultFile = cache.leaseResultFile(key);
            if (isAlreadyCompiled) {
                MiddlePatch passed =
                        new MiddlePatch(patchIndex + 1, MiddlePatch.Status.COMPILES, /* files= */ 0, List.of());
                StateFiles.write(resultFile, passed.text());
            }
            plan.add(new PlannedCheck(patchIndex, sources, resultFile));
        }
        return plan;
    }

    /**
     * Returns the files to compile after the patch at an index:
     *
     * <ul>
     *   <li>the files that this patch changes;
     *   <li>if it changes a header or a build file, also the files that later patches change, as far as it may break
     *       them.
     * </ul>
     *
     * <p>No other file can be broken. The whole series builds, so if this patch breaks a file, a later patch must
     * repair it.
     *
     * <p>A header cannot be compiled by itself, so the result has a C file that includes it instead. The same goes for
     * a C file that another C file includes.
     */
    private Set<String> sourcesToCheck(int patchIndex, Map<String, String> includerByFile) throws IOException {
        Series series = jobs.series();
        Overlay version = series.patches().get(patchIndex).after();
        Overlay previous = patchIndex == 0
                ? series.base()
                : series.patches().get(patchIndex - 1).after();
        Set<String> paths = jobs.changedFiles(previous, version);
        for (String path : List.copyOf(paths)) {
            if (!KernelJobs.isCOrAssembly(path)) {
                paths.addAll(laterFilesAffected(path, previous, version));
            }
        }
        Set<String> sources = new TreeSet<>();
        for (String path : paths) {
            if (path.endsWith(".h")) {
                // include/linux/mm.h is included as linux/mm.h.
                String includedName = path.replaceFirst(".*include/", "");
                sources.add(includerByFile.getOrDefault(includedName, CENTRAL_FILE));
            } else if (KernelJobs.isCOrAssembly(path)) {
                // A C file that another C file includes is not compiled by itself.
                sources.add(path.endsWith(".c") ? includerByFile.getOrDefault(path, path) : path);
            }
        }
        return sources;
    }

    /**
     * Returns the files that later patches change, and that one patch's edit of a header or build file may break.
     *
     * @param edited the path of the header or build file
     * @param previous the tree before that patch
     * @param version the tree after that patch
     */
    private Set<String> laterFilesAffected(String edited, Overlay previous, Overlay version) throws IOException {
        Set<String> later = jobs.changedFiles(version, jobs.series().patched());
        // An edit of a build file may break any file.
        if (!edited.endsWith(".h")) {
            return later;
        }
        HeaderEdit edit = HeaderEdit.of(edited, text(previous, edited), text(version, edited));
        Set<String> mayBeBroken = new TreeSet<>();
        for (String path : later) {
            if (edit.mayBreak(text(version, path))) {
                mayBeBroken.add(path);
            }
        }
        return mayBeBroken;
    }

    private String text(Overlay version, String path) throws IOException {
        return VersionFiles.read(jobs.tree(), version, path).text();
    }

    /**
     * Whether the build of the patched kernel has already tested these files as they are after the patch at an index.
     * That is so if later patches change neither these files nor anything that they may depend on.
     */
    private boolean isCompiledInPatchedKernel(int patchIndex, Set<String> sources, Map<String, String> includerByFile)
            throws IOException {
        Series series = jobs.series();
        Set<String> changedLater =
                jobs.changedFiles(series.patches().get(patchIndex).after(), series.patched());
        for (String path : changedLater) {
            // Nothing else depends on a C file that no file includes, and that is not part of a tool that the build
            // runs.
            boolean affectsOnlyItself = KernelJobs.isOnlyKernelCode(path) && !includerByFile.containsKey(path);
            if (!affectsOnlyItself || sources.contains(path)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Maps each file that the kernel's C files include to one C file that includes it. Each {@code #include} gives two
     * keys. For {@code #include "internal.h"} in {@code mm/rmap.c}, they are {@code internal.h} and {@code
     * mm/internal.h}.
     */
    private Map<String, String> findIncluders(Build patched) throws IOException {
        Map<String, String> includerByFile = new HashMap<>();
        for (String path : new TreeSet<>(patched.inputs())) {
            if (path.endsWith(".c")) {
                Matcher include = INCLUDE.matcher(text(jobs.series().patched(), path));
                while (include.find()) {
                    String name = String.valueOf(include.group(1));
                    includerByFile.put(name, path);
                    includerByFile.put(path.substring(0, path.lastIndexOf('/') + 1) + name, path);
                }
            }
        }
        return includerByFile;
    }

    /** Puts the tree after the patch at an index into the build directory, and checks the syntax of some files. */
    private MiddlePatch checkPatch(int patchIndex, Set<String> sources) throws IOException {
        List<Series.Patch> patches = jobs.series().patches();
        int number = patchIndex + 1;
        try {
            SeriesWorkspace.ConfiguredVersion version =
                    workspace.configure(workspace.jobFor(patches.get(patchIndex).after()), sources);
            boolean editsNoBuildFile = version.edited().stream().allMatch(path -> path.matches(".*\\.[chS]"));
            boolean hasSameBuildRules = version.hasSameBuildRules() && editsNoBuildFile;
            int files = version.make()
                    .checkSyntax(hasSameBuildRules, "compiling patch " + number + " of " + patches.size());
            return new MiddlePatch(number, MiddlePatch.Status.COMPILES, files, List.of());
        } catch (CompileError e) {
            return new MiddlePatch(number, MiddlePatch.Status.BROKEN, /* files= */ 0, e.output());
        } catch (BadInput e) {
            // The check could not be made, for example because this version could not be configured.
            return new MiddlePatch(number, MiddlePatch.Status.UNTESTED, /* files= */ 0, e.lines());
        }
    }
}
