package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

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
}
