package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.files.KbuildTarget;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.reuse.ChangedHeaders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Speeds up the kernel build for a patch series that changes headers. kbuild would recompile every file that includes
 * such a header, although most of them do not use the changed part. This class prepares the <em>header set</em>: an
 * {@link ObjectSet}, a directory of object files, in which the unaffected objects look up to date. The build then
 * starts from that set.
 *
 * <ol>
 *   <li>It copies the objects of the <em>base</em>, the tree without the series.
 *   <li>It preprocesses the files that include a changed header, with the old headers and with the new ones.
 *   <li>{@link HeaderComparison} compares the two, and returns the objects whose code and data stay the same.
 *   <li>Those objects are written back, with their line numbers corrected for the new headers. They are then newer than
 *       the headers, so kbuild leaves them alone. kbuild still compiles everything else that is out of date.
 * </ol>
 *
 * <p>The set is kept for later runs with the same base and the same headers. It is marked as valid only at the very
 * end, so a killed run leaves nothing to repair.
 */
record HeaderSetBuilder(SeriesWorkspace seriesWorkspace, SeriesVersions versions, Workspace workspace) {
    /**
     * Matches the files that cannot alter the config: C, header and assembly files outside {@code scripts/}, the
     * Makefiles of subdirectories outside {@code arch/} and {@code scripts/}, and MAINTAINERS.
     *
     * <p>Objects are reused only if the config cannot change. Suppose that a new header tests {@code CONFIG_X}, and the
     * series also switches that option on. A reused object keeps its old .cmd file, which does not list {@code
     * CONFIG_X} as a dependency. So make would fail to recompile it.
     */
    private static final Pattern CANNOT_ALTER_CONFIG =
            Pattern.compile("(?!scripts/).*\\.[chS]|(?!arch/|scripts/).+/Makefile|MAINTAINERS");

    /**
     * The config options that rule out reuse. The comparison does not understand clang's output. And {@code
     * KALLSYMS_ALL} stores the names of all variables in the kernel, including names that macros make from {@code
     * __COUNTER__}, which a changed header can renumber.
     */
    private static final Pattern UNSUPPORTED_CONFIG = Pattern.compile("CONFIG_(CC_IS_CLANG|KALLSYMS_ALL)=y");

    /** The preprocessor's output for the new headers is deleted after one use, so its cache needs no key. */
    private static final String NO_CACHE_KEY = "";

    /**
     * Returns the header set from which to build a patched tree, or empty if no object can be reused.
     *
     * @param baseSet the base's objects, which must be up to date
     * @param version the tree after one of the patches
     */
    Optional<ObjectSet> prepare(ObjectSet baseSet, Overlay version) throws IOException {
        Map<String, Overlay.Entry> headers = new TreeMap<>();
        for (String path : versions.changedFiles(version)) {
            Overlay.Entry entry = VersionFiles.read(versions.tree(), version, path);
            if (!CANNOT_ALTER_CONFIG.matcher(path).matches() || isSymlinkBeforeOrAfter(path, entry)) {
                return Optional.empty();
            }
            if (path.endsWith(".h")) {
                headers.put(path, entry);
            }
        }
        if (headers.isEmpty()) {
            return Optional.empty();
        }
        ObjectSet headerSet = workspace.sets().headerSet();
        // The set remembers a digest of the base and the headers for which it was last prepared.
        String baseAndHeaders = Digest.of(baseSet.lastBuiltKey(), headers.toString());
        boolean isAlreadyPrepared = headerSet.get(State.HEADERS).equals(baseAndHeaders);
        if (!isAlreadyPrepared) {
            // Fill the header set with the base's objects, and move it into make's output directory.
            workspace.activateCopy(baseSet, headerSet);
            if (isConfigSupported()) {
                refreshUnaffectedObjects(headers);
            }
            headerSet.set(State.HEADERS, baseAndHeaders);
        }
        String reusedObjects = headerSet.get(State.REUSED);
        return reusedObjects.isEmpty() ? Optional.empty() : Optional.of(headerSet);
    }

    private boolean isConfigSupported() throws IOException {
        return !UNSUPPORTED_CONFIG.matcher(StateFiles.read(workspace.config())).find();
    }

    private boolean isSymlinkBeforeOrAfter(String path, Overlay.Entry after) throws IOException {
        return after.kind() == Overlay.Kind.SYMLINK || readFromBase(path).kind() == Overlay.Kind.SYMLINK;
    }

    private Overlay.Entry readFromBase(String path) throws IOException {
        return VersionFiles.read(versions.tree(), versions.series().base(), path);
    }

    /**
     * Makes the objects that the changed headers do not affect look up to date. The header set must be in make's output
     * directory.
     *
     * @param headers the new contents of each changed header, by path
     */
    private void refreshUnaffectedObjects(Map<String, Overlay.Entry> headers) throws IOException {
        // Put the base's sources and config into the workspace, and preprocess with the old headers.
        SeriesVersions.KernelJob baseJob = seriesWorkspace.baseJob();
        Make make = seriesWorkspace
                .configure(baseJob, /* filesWithoutPch= */ Set.of())
                .make();
        Preprocessor oldPreprocessor = new Preprocessor(make, workspace.preprocessed(), baseJob.key());
        List<CompileCommand> includers = preprocessIncluders(oldPreprocessor, headers.keySet());

        // Swap in the new headers, preprocess again, and compare.
        copyIntoSources(headers, make.progress());
        ChangedHeaders changed = withOldTexts(headers);
        ObjectSet headerSet = workspace.activeSet();
        Preprocessor newPreprocessor =
                new Preprocessor(make, headerSet.directory().resolve("preprocessed"), NO_CACHE_KEY);
        HeaderComparison comparison = new HeaderComparison(oldPreprocessor, newPreprocessor, changed);
        Map<String, byte[]> reusable = comparison.findReusable(includers);
        Directories.delete(newPreprocessor.directory());

        // Write the unaffected objects back, which also makes them newer than the headers.
        for (Map.Entry<String, byte[]> object : reusable.entrySet()) {
            Files.write(workspace.objects().resolve(object.getKey()), object.getValue());
        }
        // Record in the set which objects were reused, and why each of the others must be compiled.
        headerSet.set(State.REUSED, String.join("\n", reusable.keySet()));
        headerSet.set(State.REASONS, String.join("\n", comparison.reasonsToCompile()));
    }

    /** Replaces these headers in the workspace's sources. All other sources stay as they are in the base. */
    private void copyIntoSources(Map<String, Overlay.Entry> headers, BuildProgress progress) throws IOException {
        Overlay withHeaders = new Overlay(new TreeMap<>(versions.series().base().files()));
        withHeaders.files().putAll(headers);
        Snapshot sources = versions.userFiles().withOverlay(withHeaders);
        new SourceCopy(workspace, progress).sync(sources, /* filesWithoutPch= */ Set.of());
    }

    /** Pairs the new text of each header with its text in the base. */
    private ChangedHeaders withOldTexts(Map<String, Overlay.Entry> headers) throws IOException {
        ChangedHeaders changed = new ChangedHeaders(this::treePath);
        for (Map.Entry<String, Overlay.Entry> header : headers.entrySet()) {
            changed.add(
                    header.getKey(),
                    readFromBase(header.getKey()).text(),
                    header.getValue().text());
        }
        return changed;
    }

    /**
     * Preprocesses the base's C files that may include one of these headers, and returns their compile commands. A file
     * counts if its .cmd file mentions the header's file name, such as {@code /mm.h}, in any directory. Files
     * whose objects can never be reused are left out; see {@link CompileCommand#of}.
     */
    private List<CompileCommand> preprocessIncluders(Preprocessor preprocessor, Set<String> headers)
            throws IOException {
        List<String> fileNames = headers.stream()
                .map(path -> "/" + Directories.name(Path.of(path)))
                .toList();
        List<CompileCommand> allCommands = new ArrayList<>();
        List<CompileCommand> includers = new ArrayList<>();
        Set<String> objects = new TreeSet<>(
                new BuildRecords(workspace).targets(preprocessor.make().tools()));
        for (String object : objects) {
            String commandFileText =
                    StateFiles.read(new KbuildTarget(workspace.objects().resolve(object)).commandFile());
            Optional<CompileCommand> command = CompileCommand.of(workspace, object, commandFileText);
            if (command.isPresent()) {
                allCommands.add(command.get());
                if (fileNames.stream().anyMatch(commandFileText::contains)) {
                    includers.add(command.get());
                }
            }
        }
        // The preprocessor caches its outputs. Delete the outputs of commands that the build no longer has.
        preprocessor.keepOnly(allCommands);
        preprocessor.runOnCommonHeaders(includers);
        preprocessor.runOnSources(includers);
        return includers;
    }

    /**
     * Converts a file name to a path relative to the source tree. The name may come from the preprocessor's output,
     * from the debug information or from {@code __FILE__}.
     */
    private String treePath(String name) {
        try {
            Path file = Path.of(name);
            // In the debug information, DEBUG_PREFIX stands for the workspace's directory.
            if (file.startsWith(Make.DEBUG_PREFIX.resolve("source"))) {
                file = workspace.directory().resolve(Make.DEBUG_PREFIX.relativize(file));
            }
            return workspace
                    .source()
                    .relativize(workspace.source().resolve(file).toRealPath())
                    .toString();
        } catch (IOException | InvalidPathException notInTheTree) {
            return name.replace(workspace.source() + "/", "");
        }
    }
}
