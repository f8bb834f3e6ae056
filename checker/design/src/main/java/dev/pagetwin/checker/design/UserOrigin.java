package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.model.code.ClassFiles;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.code.SourceFileSearch;
import dev.pagetwin.checker.model.design.DesignParameters;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Lets reports find a design's sources, and print a command that loads it again. */
final class UserOrigin implements DesignOrigin {
    private final UserDesign design;

    UserOrigin(UserDesign design) {
        this.design = design;
    }

    @Override
    public List<Class<?>> classes() {
        return List.of(design.type());
    }

    @Override
    public @Nullable Path findSource(String file) {
        // A report names pagetwin's own files by their paths, and the design's files by their bare names.
        if (file.contains("/")) {
            return DesignOrigin.BUILT_IN.findSource(file);
        }
        for (Path directory : sourceDirectories()) {
            if (Files.isRegularFile(directory.resolve(file))) {
                return directory.resolve(file);
            }
        }
        return SourceFileSearch.findNearClass(design.type(), design.classpath(), file);
    }

    private List<Path> sourceDirectories() {
        DesignSource source = design.source();
        return source == null ? List.of() : source.directories();
    }

    @Override
    public List<String> loadArguments() {
        DesignSource source = design.source();
        if (source == null) {
            return arguments(design.fullName(), design.classpath());
        }
        String parameters = DesignParameters.parameterListOf(design.name());
        return arguments(source.file() + parameters, source.libraries());
    }

    private static List<String> arguments(String name, List<Path> classpath) {
        String entries = classpath.stream()
                .map(path -> path.toAbsolutePath().normalize().toString())
                .distinct()
                .collect(Collectors.joining(File.pathSeparator));
        List<String> arguments = new ArrayList<>(List.of("--design", name));
        if (!entries.isEmpty()) {
            arguments.addAll(List.of("--classpath", entries));
        }
        return arguments;
    }

    /** pagetwin rewrites the design's bytecode, so the hash also covers the classes that do the rewriting. */
    @Override
    public String digest() {
        List<Path> rewritingCode = ClassFiles.locationsOf(UserDesign.class);
        return Digest.of(design.fullName(), ClassFiles.digest(rewritingCode), ClassFiles.digest(design.classpath()));
    }

    /** Another name for counterexamples, so that a replay does not pick a built-in or sample design of this name. */
    @Override
    public String resolveNameClash(String name) {
        return "my-" + name;
    }

    @Override
    public String whySymmetryIsOff() {
        return "the design does not declare @Symmetric";
    }
}
