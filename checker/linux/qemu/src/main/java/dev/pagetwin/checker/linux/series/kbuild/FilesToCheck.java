package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.HeaderEdit;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Chooses the files that {@link MiddlePatchCheck} compiles after a patch in the middle of a series: the files that the
 * patch may have broken. The <em>patched kernel</em>, which has the whole series, is known to build.
 *
 * <p>A version of the tree is given as an {@link Overlay}: the files in which it differs from the user's tree.
 */
final class FilesToCheck {
    /** An {@code #include} line. The group is the name of the included file. */
    private static final Pattern INCLUDE = Pattern.compile("(?m)^#\\s*include\\s*[<\"]([^>\"]+)");

    /** The C file through which a header is tested if no C file includes it directly. It reads most of mm's headers. */
    private static final String CENTRAL_FILE = "mm/memory.c";

    private final KernelJobs jobs;

    /** For each name of an included file, one of the kernel's C files that includes it. */
    private final Map<String, String> includerByFile;

    /** Reads all C files of the patched kernel, which is slow. */
    FilesToCheck(KernelJobs jobs, Build patched) throws IOException {
        this.jobs = jobs;
        this.includerByFile = findIncluders(jobs, patched);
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
    Set<String> after(int patchIndex) throws IOException {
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
        HeaderEdit edit = HeaderEdit.of(edited, text(jobs, previous, edited), text(jobs, version, edited));
        Set<String> mayBeBroken = new TreeSet<>();
        for (String path : later) {
            if (edit.mayBreak(text(jobs, version, path))) {
                mayBeBroken.add(path);
            }
        }
        return mayBeBroken;
    }

    /**
     * Whether the build of the patched kernel has already tested these files as they are after the patch at an index.
     * That is so if later patches change neither these files nor anything that they may depend on.
     */
    boolean areCompiledInPatchedKernel(int patchIndex, Set<String> sources) throws IOException {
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
    private static Map<String, String> findIncluders(KernelJobs jobs, Build patched) throws IOException {
        Map<String, String> includerByFile = new HashMap<>();
        for (String path : new TreeSet<>(patched.inputs())) {
            if (path.endsWith(".c")) {
                Matcher include = INCLUDE.matcher(text(jobs, jobs.series().patched(), path));
                while (include.find()) {
                    String name = String.valueOf(include.group(1));
                    includerByFile.put(name, path);
                    includerByFile.put(path.substring(0, path.lastIndexOf('/') + 1) + name, path);
                }
            }
        }
        return includerByFile;
    }

    private static String text(KernelJobs jobs, Overlay version, String path) throws IOException {
        return VersionFiles.read(jobs.tree(), version, path).text();
    }
}
