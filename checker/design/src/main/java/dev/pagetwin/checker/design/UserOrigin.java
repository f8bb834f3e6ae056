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

/**
 * Says where the code of a user's design (the implementation under test) comes from. Reports use this to find the
 * design's source files, and to print a command that loads the design again.
 */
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

    /** The directories from which the design was compiled; none if the user gave a compiled class. */
    private List<Path> sourceDirectories() {
        DesignSource source = design.source();
        return source == null ? List.of() : source.directories();
    }

    /**
     * The command-line arguments that load the design again: from its source file if the user gave one, else by class.
     */
    @Override
    public List<String> loadArguments() {
        DesignSource source = design.source();
        if (source == null) {
            return arguments(design.fullName(), design.classpath());
        }
        // The constructor's parameters as text, such as "(8,true)"; empty if there are none.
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

    /**
     * A hash that changes whenever the running code of the design does. pagetwin rewrites the design's bytecode, so the
     * hash also covers the classes that do the rewriting.
     */
    @Override
    public String digest() {
        List<Path> rewritingCode = ClassFiles.locationsOf(UserDesign.class);
        return Digest.of(design.fullName(), ClassFiles.digest(rewritingCode), ClassFiles.digest(design.classpath()));
    }

    /**
     * Called if the user's design has the same name as one of pagetwin's built-in or sample designs. Returns another
     * name to write in a counterexample, so that a replay does not pick that design.
     */
    @Override
    public String resolveNameClash(String name) {
        return "my-" + name;
    }

    /**
     * Why {@code explore --symmetry} cannot merge states that differ only in how pages, slots or processes are
     * numbered.
     */
    @Override
    public String whySymmetryIsOff() {
        return "the design does not declare @Symmetric";
    }
}
