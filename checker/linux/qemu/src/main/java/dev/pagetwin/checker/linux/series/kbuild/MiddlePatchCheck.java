package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.patch.HeaderEdit;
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
 * Checks that the kernel compiles after each patch but the last, as {@code git bisect} needs. To be quick, it only
 * checks the syntax of the {@link FilesToCheck}.
 */
record MiddlePatchCheck(SeriesWorkspace workspace, SeriesVersions versions, BuildCache cache) {
    private record PlannedCheck(int patchIndex, Set<String> sources, Path resultFile) {
        boolean isDone() {
            return Files.exists(resultFile);
        }
    }

    List<MiddlePatch> middlePatches(Build base, Build patched) throws IOException {
        List<PlannedCheck> plan = planChecks(base, patched);
        workspace.runOnScratchObjects(() -> plan.stream().allMatch(PlannedCheck::isDone), () -> runMissingChecks(plan));
        List<MiddlePatch> results = new ArrayList<>();
        for (PlannedCheck check : plan) {
            results.add(MiddlePatch.parse(/* number= */ check.patchIndex() + 1, StateFiles.read(check.resultFile())));
        }
        return results;
    }

    /** A check passes at once if the patched kernel's build has compiled the same files with the same inputs. */
    private List<PlannedCheck> planChecks(Build base, Build patched) throws IOException {
        List<Series.Patch> patches = versions.series().patches();
        if (patches.size() <= 1) {
            return List.of();
        }
        FilesToCheck filesToCheck = new FilesToCheck(versions, patched);
        List<PlannedCheck> plan = new ArrayList<>();
        // Each key includes the one before: the checks share a build directory, so an earlier patch's Makefiles can
        // influence a later result.
        String key = Digest.of(base.directory().toString(), patched.directory().toString());
        for (int patchIndex = 0; patchIndex < patches.size() - 1; patchIndex++) {
            Set<String> sources = filesToCheck.sourcesToCompileAfter(patchIndex);
            boolean isAlreadyCompiled = filesToCheck.areCoveredByFinalKernel(patchIndex, sources);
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

    private void runMissingChecks(List<PlannedCheck> plan) throws IOException {
        for (PlannedCheck check : plan) {
            if (!check.isDone()) {
                MiddlePatch result = checkPatch(check.patchIndex(), check.sources());
                StateFiles.write(check.resultFile(), result.text());
            }
        }
    }

    private MiddlePatch checkPatch(int patchIndex, Set<String> sources) throws IOException {
        List<Series.Patch> patches = versions.series().patches();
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

    /**
     * Chooses the files that a patch in the middle of a series may have broken. The final kernel builds, so a later
     * patch must repair the damage, usually in the broken file. Hence only the files that this patch or a later one
     * changes are considered.
     */
    private static final class FilesToCheck {
        private static final Pattern INCLUDE = Pattern.compile("(?m)^#\\s*include\\s*[<\"]([^>\"]+)");

        /** Tests a header that no C file includes directly. It reads most of mm's headers. */
        private static final String CENTRAL_FILE = "mm/memory.c";

        private final SeriesVersions versions;

        /**
         * The compiler's search path is unknown, so {@code #include "internal.h"} in {@code mm/rmap.c} is entered
         * twice: as written, and as {@code mm/internal.h}.
         */
        private final Map<String, String> includerByFile;

        /** Reads all C files of the final kernel, which is slow. */
        FilesToCheck(SeriesVersions versions, Build finalKernel) throws IOException {
            this.versions = versions;
            this.includerByFile = findIncluders(versions, finalKernel);
        }

        Set<String> sourcesToCompileAfter(int patchIndex) throws IOException {
            Overlay beforePatch = patchIndex == 0 ? versions.series().base() : treeAfter(patchIndex - 1);
            Overlay afterPatch = treeAfter(patchIndex);
            Set<String> edited = versions.changedFiles(beforePatch, afterPatch);
            Set<String> suspects = new TreeSet<>(edited);
            for (String path : edited) {
                boolean isHeaderOrBuildFile = !SeriesVersions.isCOrAssembly(path);
                if (isHeaderOrBuildFile) {
                    suspects.addAll(otherFilesAtRisk(path, beforePatch, afterPatch));
                }
            }
            return sourcesThatTest(suspects);
        }

        private Set<String> otherFilesAtRisk(String edited, Overlay beforePatch, Overlay afterPatch)
                throws IOException {
            Set<String> changedLater = changedByLaterPatches(afterPatch);
            // An edit of a build file may break any file.
            if (!edited.endsWith(".h")) {
                return changedLater;
            }
            HeaderEdit edit =
                    HeaderEdit.of(edited, text(versions, beforePatch, edited), text(versions, afterPatch, edited));
            Set<String> atRisk = new TreeSet<>();
            for (String path : changedLater) {
                if (edit.mayBreak(text(versions, afterPatch, path))) {
                    atRisk.add(path);
                }
            }
            return atRisk;
        }

        /** A header or an included C file is tested through a C file that includes it. Build files are dropped. */
        private Set<String> sourcesThatTest(Set<String> paths) {
            Set<String> sources = new TreeSet<>();
            for (String path : paths) {
                if (path.endsWith(".h")) {
                    // include/linux/mm.h is included as linux/mm.h.
                    String includedName = path.replaceFirst(".*include/", "");
                    sources.add(includerByFile.getOrDefault(includedName, CENTRAL_FILE));
                } else if (path.endsWith(".c")) {
                    sources.add(includerByFile.getOrDefault(path, path));
                } else if (path.endsWith(".S")) {
                    sources.add(path);
                }
            }
            return sources;
        }

        /** True if later patches change neither these files nor anything that they may depend on. */
        boolean areCoveredByFinalKernel(int patchIndex, Set<String> sources) throws IOException {
            return changedByLaterPatches(treeAfter(patchIndex)).stream()
                    .noneMatch(path -> sources.contains(path) || mayAffectOtherFiles(path));
        }

        /** False only for a C file that no C file includes, and that is not part of a tool that the build runs. */
        private boolean mayAffectOtherFiles(String path) {
            return !SeriesVersions.isOnlyKernelCode(path) || includerByFile.containsKey(path);
        }

        private Overlay treeAfter(int patchIndex) {
            return versions.series().patches().get(patchIndex).after();
        }

        private Set<String> changedByLaterPatches(Overlay afterPatch) throws IOException {
            Overlay finalTree = versions.series().patched();
            return versions.changedFiles(afterPatch, finalTree);
        }

        private static Map<String, String> findIncluders(SeriesVersions versions, Build finalKernel)
                throws IOException {
            Overlay finalTree = versions.series().patched();
            Map<String, String> includerByFile = new HashMap<>();
            for (String path : new TreeSet<>(finalKernel.inputs())) {
                if (path.endsWith(".c")) {
                    String directory = path.substring(0, path.lastIndexOf('/') + 1);
                    Matcher include = INCLUDE.matcher(text(versions, finalTree, path));
                    while (include.find()) {
                        String name = String.valueOf(include.group(1));
                        includerByFile.put(name, path);
                        includerByFile.put(directory + name, path);
                    }
                }
            }
            return includerByFile;
        }

        private static String text(SeriesVersions versions, Overlay version, String path) throws IOException {
            return VersionFiles.read(versions.tree(), version, path).text();
        }
    }
}
