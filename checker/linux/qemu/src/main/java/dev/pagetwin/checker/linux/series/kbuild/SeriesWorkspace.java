package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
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
 * Prepares a {@link Workspace}, the directory in which kernels are built, for one version of a patch series. A
 * <em>version</em> is either the base (the tree without the series) or the tree after one of the patches.
 *
 * <p>A version is given as an {@link Overlay}: the files in which it differs from the user's tree. A {@link KernelJob}
 * describes its build.
 *
 * <p>Building a version takes these steps:
 *
 * <ol>
 *   <li>{@link #runLockedUnlessCached} takes the workspace's lock.
 *   <li>{@link #activateObjectsFor} picks one of the workspace's sets of object files, and makes it the
 *       <em>active</em> set, on which make works.
 *   <li>{@link #configure} puts the version's sources and config in place.
 * </ol>
 *
 * <p>A series is untrusted. By changing code that the build runs, such as a Makefile, it can tamper with any object
 * file. So a series is built on a copy of the base's objects.
 */
final class SeriesWorkspace {
    private final Workspace workspace;
    private final SeriesVersions versions;
    private final Toolchain tools;

    /** A digest of the compiler, the linker and their options. Objects are reused only if it is the same. */
    private final String toolsDigest;

    private final BuildProgress progress;

    private final KernelJob baseJob;

    /**
     * A digest of the <em>host code</em> of all versions of this series. Host code is whatever the build may run on
     * this machine: Makefiles, scripts, programs, and the headers that those may include. Two series share objects only
     * if this digest is the same.
     */
    private final String hostCodeDigest;

    /** The files that have changed in the base since an earlier run built it. {@link #configure} finds them. */
    private final Set<String> editedInBase = new TreeSet<>();

    /** The result of {@link #toolsWithHostTools()}; null before the first call. */
    private @Nullable Toolchain toolsWithHostTools;

    /**
     * A version whose sources and config are in the workspace, ready for make.
     *
     * @param make runs make on that version
     * @param notes remarks about the config, to be shown to the user
     * @param edited the files that were changed, added or deleted since make last ran on the active objects, and those
     *     that have joined or left the files without the precompiled header
     * @param hasSameBuildRules whether .config is unchanged and no file was deleted since that run. Despite the name,
     *     this says nothing about Makefiles: look for those in {@code edited}
     */
    record ConfiguredVersion(Make make, List<String> notes, Set<String> edited, boolean hasSameBuildRules) {}

    /** Work that needs the workspace's lock. */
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

    /** Returns the files that have changed in the base since an earlier run built it, e.g. that the user has edited. */
    Set<String> editedInBase() {
        return editedInBase;
    }

    /** Returns the description of a version's build: its sources, its config and its cache key. */
    KernelJob jobFor(Overlay version) throws IOException {
        return version.equals(versions.series().base()) ? baseJob : versions.jobFor(version, hostCodeDigest);
    }

    /**
     * Returns the cache directory of a job's kernel, and leases it so that no process evicts it. The workspace's lock
     * also guards this directory.
     */
    Path kernelDirectory(KernelJob job) throws IOException {
        return workspace.cache().lease(BuildCache.Kind.KERNELS, versions.release() + "-" + job.key());
    }

    /**
     * Does some work under the workspace's lock, unless its result is cached. The cache is checked again while waiting
     * for the lock, since the build that holds the lock may produce the same result.
     */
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

    /**
     * Does some work on a throwaway copy of the base's objects, unless {@code isCached} says that its result exists.
     */
    void runOnScratchObjects(BooleanSupplier isCached, LockedWork work) throws IOException {
        runLockedUnlessCached(isCached, () -> {
            // Check the host's tools first, so that a missing tool is not reported as a problem of a patch.
            toolsWithHostTools(); // throws if one is missing
            workspace.activateScratchCopy(baseObjects());
            work.run();
        });
    }

    /** Activates the set of objects from which a version is built. */
    void activateObjectsFor(Overlay version) throws IOException {
        progress.reportPhase("copying objects");
        if (version.equals(versions.series().base())) {
            workspace.activateBase(toolsDigest, baseConfigText());
        } else {
            activateCopyOfBaseObjects(version);
        }
    }

    /**
     * Activates the objects for a patched version. If the version changes a header, make would compile every file that
     * includes it. To save that time, {@link HeaderSetBuilder} first marks the unaffected objects as up to date.
     */
    private void activateCopyOfBaseObjects(Overlay version) throws IOException {
        // Empty if the base's objects are out of date, or if HeaderSetBuilder can reuse none of them.
        Optional<ObjectSet> adaptedToHeaders = hasBaseObjects()
                ? new HeaderSetBuilder(this, versions, workspace).prepare(baseObjects(), version)
                : Optional.empty();
        if (adaptedToHeaders.isPresent()) {
            // These objects suit only this version's headers, but hostCodeDigest is the same for the whole series. So
            // add this version's own changes to host code, headers included. Another version then reuses the objects
            // only if it has the same changes.
            List<String> changesToHostCode = versions.changedHostFileDigests(version);
            String versionDigest = Digest.of(hostCodeDigest, changesToHostCode.toString());
            workspace.activateSeries(adaptedToHeaders.get(), versionDigest, versions.changedFiles(version));
        } else {
            workspace.activateSeries(baseObjects(), hostCodeDigest, versions.changedFiles(version));
        }
    }

    /**
     * Returns the workspace's set of objects for the base's tools and config. The objects may be out of date, if they
     * were last built from other sources.
     */
    ObjectSet baseObjects() {
        return workspace.sets().base(toolsDigest, baseConfigText());
    }

    /** Whether {@link #baseObjects} is up to date: a complete build of exactly this base. */
    boolean hasBaseObjects() throws IOException {
        return baseObjects().lastBuiltKey().equals(baseJob.key());
    }

    /** Returns the base's input for Kconfig, in the format of a .config. */
    private String baseConfigText() {
        ConfigRequest request = baseJob.config();
        return request.text(/* extra= */ baseJob.addedOptions());
    }

    /**
     * Puts a version's sources and config into the workspace, for the active objects.
     *
     * @param filesWithoutPch the C files that are compiled exactly as kbuild asks, without the precompiled header
     */
    ConfiguredVersion configure(KernelJob job, Set<String> filesWithoutPch) throws IOException {
        Make make = new Make(workspace, toolsWithHostTools(), filesWithoutPch, progress);
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.reportPhase("copying sources");
        Set<String> edited = new SourceCopy(workspace, progress).sync(job.sources(), filesWithoutPch);
        boolean isBase = job == baseJob;
        if (isBase) {
            // The base may have far more or fewer files than the tree that was here before. So drop the workspace's
            // recorded size, and let the cache measure it again.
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

    /** Whether all edited files still exist in a job's sources. */
    private static boolean deletesNoFile(KernelJob job, Set<String> edited) throws IOException {
        return job.sources().digestByPath().keySet().containsAll(edited);
    }

    /**
     * Returns the toolchain, in a sandbox that also offers the tools of this machine that kbuild needs, such as make.
     * Throws if one of them is not installed.
     */
    private Toolchain toolsWithHostTools() {
        Toolchain checked = toolsWithHostTools;
        if (checked == null) {
            checked = tools.withSandbox(HostTools.checkAndAddTo(tools.sandbox(), workspace.directory()));
            toolsWithHostTools = checked;
        }
        return checked;
    }
}
