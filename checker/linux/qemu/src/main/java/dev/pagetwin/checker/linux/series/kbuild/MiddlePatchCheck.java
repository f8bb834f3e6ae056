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
 * Checks that the kernel compiles after each patch of a series but the last, as {@code git bisect} needs. {@link
 * KernelBuilder#middlePatches} is the caller. The <em>base</em>, the tree without the series, and the <em>patched</em>
 * kernel, with the whole series, are already built. To be quick, this class builds no further kernel. For each patch:
 *
 * <ol>
 *   <li>{@link FilesToCheck} chooses the files that the patch may have broken.
 *   <li>The patch passes at once if later patches change neither these files nor anything that they may depend on. The
 *       build of the patched kernel has then covered them.
 *   <li>Otherwise the compiler checks the syntax of the files, and the result is cached.
 * </ol>
 */
record MiddlePatchCheck(SeriesWorkspace workspace, SeriesVersions versions, BuildCache cache) {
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

    /** Checks the syntax of the affected files after each patch but the last, and returns the results in order. */
    List<MiddlePatch> middlePatches(Build base, Build patched) throws IOException {
        List<PlannedCheck> plan = planChecks(base, patched);
        // Unless all results are cached, run the missing checks on a throwaway copy of the base's object files.
        workspace.runOnScratchObjects(() -> plan.stream().allMatch(PlannedCheck::isDone), () -> runMissingChecks(plan));
        List<MiddlePatch> results = new ArrayList<>();
        for (PlannedCheck check : plan) {
            results.add(MiddlePatch.parse(/* number= */ check.patchIndex() + 1, StateFiles.read(check.resultFile())));
        }
        return results;
    }

    /**
     * Plans a check for each patch but the last. A check may be unnecessary, because the build of the patched kernel
     * has compiled the same files with the same inputs. That check is recorded as passed at once.
     */
    private List<PlannedCheck> planChecks(Build base, Build patched) throws IOException {
        List<Series.Patch> patches = versions.series().patches();
        if (patches.size() <= 1) {
            return List.of();
        }
        FilesToCheck filesToCheck = new FilesToCheck(versions, patched);
        List<PlannedCheck> plan = new ArrayList<>();
        // The cache key of each check includes the key of the check before it. The checks run one after the other in
        // the same build directory, so the Makefiles of an earlier patch can influence the result of a later check.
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

    /** Puts the tree after the patch at an index into the build directory, and checks the syntax of some files. */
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
