package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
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
 * Prepares the <em>header set</em>: a copy of the base's objects in which those that the changed headers do not affect
 * look up to date, so that kbuild does not recompile every includer. The set is kept for later runs. It is marked as
 * valid only at the very end, so a killed run leaves nothing to repair.
 */
record HeaderSetBuilder(SeriesWorkspace seriesWorkspace, SeriesVersions versions, Workspace workspace) {
    /**
     * Objects are reused only if the config cannot change. A reused object keeps its old .cmd file, which lacks any
     * option that a new header tests, so make would fail to recompile it.
     */
    private static final Pattern CANNOT_ALTER_CONFIG =
            Pattern.compile("(?!scripts/).*\\.[chS]|(?!arch/|scripts/).+/Makefile|MAINTAINERS");

    /**
     * The comparison does not understand clang's output. {@code KALLSYMS_ALL} stores names made from
     * {@code __COUNTER__}, which a changed header can renumber.
     */
    private static final Pattern UNSUPPORTED_CONFIG = Pattern.compile("CONFIG_(CC_IS_CLANG|KALLSYMS_ALL)=y");

    /** The preprocessor's output for the new headers is deleted after one use, so its cache needs no key. */
    private static final String NO_CACHE_KEY = "";

    /** Empty if no object can be reused. {@code baseSet} must be up to date. */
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
        String baseAndHeaders = Digest.of(baseSet.lastBuiltKey(), headers.toString());
        boolean isAlreadyPrepared = headerSet.get(State.HEADERS).equals(baseAndHeaders);
        if (!isAlreadyPrepared) {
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

    /** The header set must be in make's output directory. */
    private void refreshUnaffectedObjects(Map<String, Overlay.Entry> headers) throws IOException {
        SeriesVersions.KernelJob baseJob = seriesWorkspace.baseJob();
        Make make = seriesWorkspace
                .configure(baseJob, /* filesWithoutPch= */ Set.of())
                .make();
        Preprocessor oldPreprocessor = new Preprocessor(make, workspace.preprocessed(), baseJob.key());
        List<CompileCommand> includers = preprocessIncluders(oldPreprocessor, headers.keySet());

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
        headerSet.set(State.REUSED, String.join("\n", reusable.keySet()));
        headerSet.set(State.REASONS, String.join("\n", comparison.reasonsToCompile()));
    }

    private void copyIntoSources(Map<String, Overlay.Entry> headers, BuildProgress progress) throws IOException {
        Overlay withHeaders = new Overlay(new TreeMap<>(versions.series().base().files()));
        withHeaders.files().putAll(headers);
        Snapshot sources = versions.userFiles().withOverlay(withHeaders);
        new SourceCopy(workspace, progress).sync(sources, /* filesWithoutPch= */ Set.of());
    }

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

    /** A file counts if its .cmd file mentions a header's file name, such as {@code /mm.h}, in any directory. */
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
        preprocessor.keepOnly(allCommands);
        preprocessor.runOnCommonHeaders(includers);
        preprocessor.runOnSources(includers);
        return includers;
    }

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
