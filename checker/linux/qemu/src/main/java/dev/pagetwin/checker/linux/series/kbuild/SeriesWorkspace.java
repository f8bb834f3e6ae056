package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prepares a {@link Workspace} for one version of a series: {@link #runLockedUnlessCached}, then
 * {@link #activateObjectsFor}, then {@link #configure}. An untrusted series can tamper with any object file, so it is
 * built on a copy of the base's objects.
 */
final class SeriesWorkspace {
    private final Workspace workspace;
    private final SeriesVersions versions;
    private final Toolchain tools;

    private final String toolsDigest;

    private final BuildProgress progress;

    private final KernelJob baseJob;

    private final String hostCodeDigest;

    /** The files that have changed in the base since an earlier run built it. */
    private final Set<String> editedInBase = new TreeSet<>();

    private @Nullable Toolchain toolsWithHostTools;

    /**
     * A version whose sources and config are in the workspace, ready for make.
     *
     * @param edited the files that have changed since make last ran on the active objects, as {@code SourceCopy.sync}
     *     tells
     * @param hasSameBuildRules whether .config is unchanged and no file was deleted. For Makefiles, see {@code edited}
     */
    record ConfiguredVersion(Make make, List<String> notes, Set<String> edited, boolean hasSameBuildRules) {}

    @FunctionalInterface
    interface LockedWork {
        /** @throws IOException if the tree or the workspace cannot be accessed */
        void run() throws IOException;
    }

    SeriesWorkspace(
            Workspace workspace, SeriesVersions versions, Toolchain tools, String toolsDigest, BuildProgress progress)
            throws IOException {
        this.workspace = workspace;
        this.versions = versions;
        this.tools = tools;
        this.toolsDigest = toolsDigest;
        this.progress = progress;
        this.baseJob = versions.jobForBase();
        this.hostCodeDigest = versions.hostCodeDigest(baseJob);
    }

    Workspace workspace() {
        return workspace;
    }

    SeriesVersions versions() {
        return versions;
    }

    KernelJob baseJob() {
        return baseJob;
    }

    Set<String> editedInBase() {
        return editedInBase;
    }

    KernelJob jobFor(Overlay version) throws IOException {
        return version.equals(versions.series().base()) ? baseJob : versions.jobFor(version, hostCodeDigest);
    }

    /** Leases the directory. The workspace's lock also guards it. */
    Path kernelDirectory(KernelJob job) throws IOException {
        return workspace.cache().lease(BuildCache.Kind.KERNELS, versions.release() + "-" + job.key());
    }

    /** Checks the cache again while waiting, since the build that holds the lock may produce the same result. */
    void runLockedUnlessCached(BooleanSupplier isCached, LockedWork work) throws IOException {
        while (!isCached.getAsBoolean()) {
            boolean gotLock =
                    workspace.cache().tryRunLocked(workspace.directory(), _ -> runUnlessCached(isCached, work));
            if (gotLock) {
                return;
            }
            progress.reportPhase("waiting for another build");
            BuildProgress.pause();
        }
    }

    private void runUnlessCached(BooleanSupplier isCached, LockedWork work) throws IOException {
        if (!isCached.getAsBoolean()) {
            // Wait for any processes that a killed earlier build has left running.
            workspace.writerLock().awaitOrphans(progress);
            work.run();
        }
    }

    void runOnScratchObjects(BooleanSupplier isCached, LockedWork work) throws IOException {
        runLockedUnlessCached(isCached, () -> {
            // Check the host's tools first, so that a missing tool is not reported as a problem of a patch.
            toolsWithHostTools();
            workspace.activateScratchCopy(baseObjects());
            work.run();
        });
    }

    void activateObjectsFor(Overlay version) throws IOException {
        progress.reportPhase("copying objects");
        if (version.equals(versions.series().base())) {
            workspace.activateBase(toolsDigest, baseConfigText());
        } else {
            activateCopyOfBaseObjects(version);
        }
    }

    /**
     * make would compile every includer of a changed header, so {@link HeaderSetBuilder} first marks the unaffected
     * objects.
     */
    private void activateCopyOfBaseObjects(Overlay version) throws IOException {
        // Empty if the base's objects are out of date, or if HeaderSetBuilder can reuse none of them.
        Optional<ObjectSet> adaptedToHeaders = hasBaseObjects()
                ? new HeaderSetBuilder(this, versions, workspace).prepare(baseObjects(), version)
                : Optional.empty();
        if (adaptedToHeaders.isPresent()) {
            // These objects suit only this version's headers, but hostCodeDigest is the same for the whole series.
            List<String> changesToHostCode = versions.changedHostFileDigests(version);
            String versionDigest = Digest.of(hostCodeDigest, changesToHostCode.toString());
            workspace.activateSeries(adaptedToHeaders.get(), versionDigest, versions.changedFiles(version));
        } else {
            workspace.activateSeries(baseObjects(), hostCodeDigest, versions.changedFiles(version));
        }
    }

    /** The objects may be out of date, if they were last built from other sources. */
    ObjectSet baseObjects() {
        return workspace.sets().base(toolsDigest, baseConfigText());
    }

    boolean hasBaseObjects() throws IOException {
        return baseObjects().lastBuiltKey().equals(baseJob.key());
    }

    private String baseConfigText() {
        ConfigRequest request = baseJob.config();
        return request.text(/* extra= */ baseJob.addedOptions());
    }

    ConfiguredVersion configure(KernelJob job, Set<String> filesWithoutPch) throws IOException {
        Make make = new Make(workspace, toolsWithHostTools(), filesWithoutPch, progress);
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.reportPhase("copying sources");
        Set<String> edited = new SourceCopy(workspace, progress).sync(job.sources(), filesWithoutPch);
        boolean isBase = job == baseJob;
        if (isBase) {
            // The base may have far more or fewer files than the tree that was here before.
            workspace.cache().forgetSize(workspace.directory());
            editedInBase.addAll(edited);
        }
        String configBefore = StateFiles.read(workspace.config());
        List<String> notes =
                new Configurator(make, job.config()).configure(job.sources().digestByPath(), job.addedOptions());
        boolean hasSameConfig = configBefore.equals(StateFiles.read(workspace.config()));
        boolean hasSameBuildRules = hasSameConfig && deletesNoFile(job, edited);
        return new ConfiguredVersion(make, notes, edited, hasSameBuildRules);
    }

    private static boolean deletesNoFile(KernelJob job, Set<String> edited) throws IOException {
        return job.sources().digestByPath().keySet().containsAll(edited);
    }

    private Toolchain toolsWithHostTools() {
        Toolchain checked = toolsWithHostTools;
        if (checked == null) {
            checked = tools.withSandbox(HostTools.checkAndAddTo(tools.sandbox(), workspace.directory()));
            toolsWithHostTools = checked;
        }
        return checked;
    }
}
