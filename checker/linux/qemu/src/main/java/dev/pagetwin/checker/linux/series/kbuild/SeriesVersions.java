package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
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
 * The versions of a series, and their cache keys. <em>Host code</em> runs on the build machine, as Makefiles and
 * scripts do. With it, an untrusted series can tamper with any object file, so it is part of the key.
 */
record SeriesVersions(
        Path tree, Snapshot userFiles, String release, Series series, ConfigRequest config, String otherKeyInputs) {
    /** All other files, including all headers, count as host code, since a helper program may use them. */
    private static final Pattern NEVER_RUN_ON_HOST =
            Pattern.compile("(mm|arch/arm64/mm|kernel|block|drivers/block|fs(?!/unicode))/.*\\.c"
                    + "|arch/arm64/(kernel|kvm)/(?!asm-offsets)[^/]*\\.c");

    /** The base's build runs no code of the series, so its cache key has no {@link #hostCodeDigest}. */
    private static final String NO_HOST_CODE_DIGEST = "";

    /**
     * One version's build. Versions with the same {@code key} give the same kernel.
     *
     * @param changedCFiles these are compiled exactly as kbuild asks, without a precompiled header (PCH)
     * @param addedOptions the options that it adds to Kconfig, which are switched on if possible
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

    static boolean isOnlyKernelCode(String path) {
        return NEVER_RUN_ON_HOST.matcher(path).matches();
    }

    static boolean isCOrAssembly(String path) {
        return path.endsWith(".c") || path.endsWith(".S");
    }

    /** Two series may share object files only if this digest is the same. */
    String hostCodeDigest(KernelJob base) throws IOException {
        Set<String> parts = new TreeSet<>(Set.of(base.key()));
        for (Series.Patch patch : series.patches()) {
            parts.addAll(changedHostFileDigests(patch.after()));
        }
        return Digest.of(parts.toString());
    }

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

    Set<String> changedFiles(Overlay version) throws IOException {
        return changedFiles(series.base(), version);
    }

    Set<String> changedFiles(Overlay from, Overlay version) throws IOException {
        Set<String> changed = new TreeSet<>();
        for (String path : pathsInOverlays()) {
            if (!VersionFiles.read(tree, version, path).equals(VersionFiles.read(tree, from, path))) {
                changed.add(path);
            }
        }
        return changed;
    }

    KernelJob jobForBase() throws IOException {
        return newJob(series.base(), NO_HOST_CODE_DIGEST, jobName(""));
    }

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

    private String jobName(String withSeries) {
        String debugOptions =
                config.debug() == DebugOptions.NONE ? "" : ", " + config.debug().label();
        return "Linux " + release + " from " + tree + withSeries + ", " + config.nameForMessages() + debugOptions;
    }
}
