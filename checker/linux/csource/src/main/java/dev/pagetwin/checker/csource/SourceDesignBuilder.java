package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.PatchedSources;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.CFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Compiles the user's C files into a {@link SourceDesign}: twice, if there is a patch. */
final class SourceDesignBuilder {
    private SourceDesignBuilder() {}

    /** Compiles in a temporary directory, which is deleted when the JVM exits. */
    static SourceDesign build(SourceDesign.Request request) throws IOException, SourceException {
        Path directory = Files.createTempDirectory("pagetwin-source");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
        List<Path> extraHeaders = request.includes();
        for (Path header : extraHeaders) {
            if (!Files.isRegularFile(header)) {
                throw new SourceException(header + ": no such file");
            }
        }
        Path givenTree = request.linux();
        List<Path> files = request.files().stream()
                .map(file -> resolveSource(file, givenTree))
                .toList();
        Path tree = givenTree == null ? kernelTreeContaining(files.get(0)) : givenTree;
        Function<Path, Map<String, String>> applyPatch = request.patch();
        if (applyPatch == null) {
            List<Path> headerSearchPath = tree == null ? List.of() : List.of(tree);
            return compileUnpatched(files, extraHeaders, headerSearchPath, directory);
        }
        Path treeOrWorkingDirectory = tree == null ? Path.of("") : tree;
        return compilePatched(files, extraHeaders, treeOrWorkingDirectory, applyPatch, directory);
    }

    private static Path resolveSource(Path file, @Nullable Path tree) {
        return tree == null || Files.exists(file) ? file : tree.resolve(file);
    }

    private static @Nullable Path kernelTreeContaining(Path file) {
        Path directory = file.toAbsolutePath().normalize().getParent();
        while (directory != null && !Files.exists(directory.resolve("include/linux/compiler_attributes.h"))) {
            directory = directory.getParent();
        }
        return directory;
    }

    private static SourceDesign compilePatched(
            List<Path> files,
            List<Path> extraHeaders,
            Path tree,
            Function<Path, Map<String, String>> applyPatch,
            Path directory)
            throws IOException, SourceException {
        Path patchedTree = directory.resolve("patched");
        PatchedSources patch = new PatchedSources(applyPatch.apply(tree), tree, patchedTree);
        List<Path> existing = files.stream().filter(Files::exists).toList();
        SourceDesign base = existing.isEmpty() ? null : compileBase(existing, extraHeaders, tree, directory);
        List<Path> patchedFiles =
                new ArrayList<>(files.stream().map(patch::patchedCopyOrOriginal).toList());
        patchedFiles.addAll(patch.addedFiles(patchedFiles));
        // patchedTree has only the files that the patch touches.
        List<Path> headerSearchPath = List.of(patchedTree, tree);
        return compile(patchedFiles, extraHeaders, headerSearchPath, directory.resolve("after"), base, patch.changes());
    }

    /** Retries without the extra headers, which were written for the patched files, and may clash with the base. */
    private static SourceDesign compileBase(List<Path> files, List<Path> extraHeaders, Path tree, Path directory)
            throws IOException, SourceException {
        try {
            return compileUnpatched(files, extraHeaders, List.of(tree), directory.resolve("before"));
        } catch (SourceException e) {
            // Dropping the extra headers cannot help if there are none, or if the error is a name that the stubs lack.
            if (extraHeaders.isEmpty() || e.isStubLimit()) {
                throw e;
            }
            Path retryDirectory = directory.resolve("before-alone");
            return compileUnpatched(files, /* extraHeaders= */ List.of(), List.of(tree), retryDirectory);
        }
    }

    private static SourceDesign compileUnpatched(
            List<Path> files, List<Path> extraHeaders, List<Path> headerSearchPath, Path directory)
            throws IOException, SourceException {
        return compile(files, extraHeaders, headerSearchPath, directory, /* base= */ null, /* changes= */ List.of());
    }

    private static SourceDesign compile(
            List<Path> files,
            List<Path> extraHeaders,
            List<Path> headerSearchPath,
            Path directory,
            @Nullable SourceDesign base,
            List<PatchedSources.Change> changes)
            throws IOException, SourceException {
        Clang clang = Clang.find();
        SourceCoverage coverage = new SourceCoverage(changes);
        Map<Shim, SourceCompiler> compilers = new EnumMap<>(Shim.class);
        for (Map.Entry<Shim, List<Path>> group : groupByShim(files).entrySet()) {
            Shim shim = group.getKey();
            List<Path> groupFiles = group.getValue();
            SourceCompiler compiler = new SourceCompiler(
                    clang, shim, directory.resolve(shim.name()), groupFiles, extraHeaders, headerSearchPath, coverage);
            compiler.compileFirstModule(
                    switch (shim) {
                        case TAGS -> TagSandbox.defines(PageTagsForC.MIN_TAG_BYTES);
                        case TABLES -> TablesInC.defines(/* ptesPerBlock= */ 2);
                        case ADI -> AdiSandbox.defines(/* granules= */ 1);
                    });
            compilers.put(shim, compiler);
        }
        return new SourceDesign(nameFor(files), compilers, base, coverage);
    }

    /** A file without an entry point is a helper, and joins the first group. */
    private static Map<Shim, List<Path>> groupByShim(List<Path> files) throws IOException, SourceException {
        Map<Shim, List<Path>> groups = new EnumMap<>(Shim.class);
        List<Path> helpers = new ArrayList<>();
        for (Path file : files) {
            if (!Files.isReadable(file)) {
                throw new SourceException(file + ": no such file");
            }
            Shim shim = Shim.forFileDefining(
                    new CFile(CFile.textOf(file)).functionSignatures().keySet());
            if (shim == null) {
                helpers.add(file);
            } else {
                groups.computeIfAbsent(shim, _ -> new ArrayList<>()).add(file);
            }
        }
        if (groups.isEmpty()) {
            throw new SourceException(files.get(0) + ": defines no function that pagetwin can call, expected one of "
                    + Stream.of(Shim.values())
                            .flatMap(shim -> shim.entryPoints().stream())
                            .collect(Collectors.joining(", ")));
        }
        List<Path> firstGroup = groups.values().iterator().next();
        firstGroup.addAll(helpers);
        return groups;
    }

    /**
     * For example {@code mteswap.c-copypage.c}. Other characters become dashes, so that a counterexample can record it.
     */
    private static String nameFor(List<Path> files) {
        return files.stream()
                .filter(file -> file.toString().endsWith(".c"))
                .map(file -> String.valueOf(file.getFileName())
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9.]+", "-"))
                .collect(Collectors.joining("-"));
    }

    private static void delete(Path directory) {
        try (Stream<Path> paths = Files.walk(directory)) {
            paths.sorted(Comparator.reverseOrder())
                    .forEach(path -> path.toFile().delete());
        } catch (IOException _) {
            // The JVM is exiting, and a leftover temporary directory does no harm.
        }
    }
}
