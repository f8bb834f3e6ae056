package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.kbuild.files.Kconfig;
import dev.pagetwin.checker.linux.series.kbuild.files.SourceFilter;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The versions of a patch series: how they differ, how each is built, and under which key its kernel is cached. A
 * <em>version</em> is the <em>base</em> (the tree without the series) or the tree after one of the patches. It is given
 * as an {@link Overlay}: the files in which it differs from the user's tree on disk.
 *
 * <p><em>Host code</em> is code that runs on the build machine during a build, such as Makefiles, scripts and helper
 * programs. A series is untrusted, and by changing host code it can tamper with any object file. So the host code is
 * part of the cache key.
 *
 * @param tree the directory of the user's tree
 * @param release the release of Linux, such as {@code 6.12}
 * @param userFiles the files of the user's tree, without any overlay
 * @param otherKeyInputs whatever else affects the built kernel and so belongs in the cache key, such as the compiler
 */
record SeriesVersions(
        Path tree, Snapshot userFiles, String release, Series series, ConfigRequest config, String otherKeyInputs) {
    /**
     * Matches the C files that are known not to be host code, such as those in {@code mm/}. All other files, including
     * all headers, count as host code, since a helper program may use them.
     */
    private static final Pattern NEVER_RUN_ON_HOST =
            Pattern.compile("(mm|arch/arm64/mm|kernel|block|drivers/block|fs(?!/unicode))/.*\\.c"
                    + "|arch/arm64/(kernel|kvm)/(?!asm-offsets)[^/]*\\.c");

    /** The base's build runs no code of the series, so its cache key has no {@link #hostCodeDigest}. */
    private static final String NO_HOST_CODE_DIGEST = "";

    /**
     * The description of one version's build.
     *
     * @param sources its source files
     * @param config the options to request from Kconfig
     * @param changedCFiles the C files in which it differs from the base. They are compiled exactly as kbuild asks,
     *     while other files may get a precompiled header (PCH)
     * @param addedOptions the bool and tristate options that it adds to Kconfig, which are switched on if possible
     * @param name a description for the user
     * @param key the cache key. Versions with the same key give the same kernel
     */
    record KernelJob(
            Snapshot sources,
            ConfigRequest config,
            Set<String> changedCFiles,
            List<String> addedOptions,
            String name,
            String key) {}

    /** Returns the paths in which any version differs from the user's tree, except for files that arm64 never uses. */
    private Set<String> pathsInOverlays() {
        Set<String> paths = new TreeSet<>(series.base().files().keySet());
        series.patches().forEach(patch -> paths.addAll(patch.after().files().keySet()));
        paths.removeIf(SourceFilter::isUnusedOnArm64);
        return paths;
    }

    /** Whether a file is known not to be host code: it is only compiled into the kernel. */
    static boolean isOnlyKernelCode(String path) {
        return NEVER_RUN_ON_HOST.matcher(path).matches();
    }

    /** Whether a path is a C or assembly file, and not a header or a build file. */
    static boolean isCOrAssembly(String path) {
        return path.endsWith(".c") || path.endsWith(".S");
    }

    /**
     * Returns a digest of all host code of the series: of the whole base, and of the host code that each patch changes.
     * Two series may share object files only if this digest is the same.
     */
    String hostCodeDigest(KernelJob base) throws IOException {
        Set<String> parts = new TreeSet<>(Set.of(base.key()));
        for (Series.Patch patch : series.patches()) {
            parts.addAll(changedHostFileDigests(patch.after()));
        }
        return Digest.of(parts.toString());
    }

    /** Returns a digest of each file of host code in which a version differs from the base. */
    List<String> changedHostFileDigests(Overlay version) throws IOException {
        List<String> digests = new ArrayList<>();
        for (String path : changedFiles(version)) {
            if (!isOnlyKernelCode(path)) {
                digests.add(
                        Digest.of(path, VersionFiles.read(tree, version, path).toString()));
            }
        }
        return digests;
    }

    /** The files in which a version differs from the base. */
    Set<String> changedFiles(Overlay version) throws IOException {
        return changedFiles(series.base(), version);
    }

    /** Returns the files in which two versions differ. */
    Set<String> changedFiles(Overlay from, Overlay version) throws IOException {
        Set<String> changed = new TreeSet<>();
        for (String path : pathsInOverlays()) {
            if (!VersionFiles.read(tree, version, path).equals(VersionFiles.read(tree, from, path))) {
                changed.add(path);
            }
        }
        return changed;
    }

    /** Returns the job that builds the base. */
    KernelJob jobForBase() throws IOException {
        return newJob(series.base(), NO_HOST_CODE_DIGEST, jobName(""));
    }

    /** Returns the job that builds the tree after a patch, given the series' {@link #hostCodeDigest}. */
    KernelJob jobFor(Overlay version, String hostCodeDigest) throws IOException {
        return newJob(version, hostCodeDigest, jobName(" with " + series.description()));
    }

    private KernelJob newJob(Overlay version, String hostCodeDigest, String name) throws IOException {
        Set<String> changedCFiles = changedFiles(version);
        changedCFiles.removeIf(path -> !path.endsWith(".c"));

        Kconfig kconfig = readKconfig(version);
        List<String> addedOptions = kconfig.addedSince(readKconfig(series.base())).stream()
                .filter(kconfig::isBoolOrTristate)
                .toList();
        // The user's config may name options that only a later patch adds. These options do not exist in this version,
        // so they are left out.
        Set<String> addedLater = readKconfig(series.patched()).addedSince(kconfig);
        ConfigRequest request = config.without(addedLater);

        Snapshot sources = userFiles.withOverlay(version);
        String configText = request.text(/* extra= */ List.of());
        String key = Digest.of(sources.digest(), configText, hostCodeDigest, otherKeyInputs);
        return new KernelJob(sources, request, changedCFiles, addedOptions, name, key);
    }

    private Kconfig readKconfig(Overlay version) throws IOException {
        return Kconfig.read(tree, version, pathsInOverlays());
    }

    /** Describes a kernel for the user. {@code withSeries} names the series, and is empty for the base. */
    private String jobName(String withSeries) {
        String debugOptions =
                config.debug() == DebugOptions.NONE ? "" : ", " + config.debug().label();
        return "Linux " + release + " from " + tree + withSeries + ", " + config.nameForMessages() + debugOptions;
    }
}
