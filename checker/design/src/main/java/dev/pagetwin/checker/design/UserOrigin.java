package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.model.code.ClassFiles;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.design.DesignParameters;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Tells the reports of the module {@code model} where a user's class has come from. */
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
    public List<Path> classpath() {
        return design.classpath();
    }

    @Override
    public List<Path> sourceDirectories() {
        DesignSource source = design.source();
        return source == null ? List.of() : source.directories();
    }

    /** Names the design as the user has: by its source file, or by its class. */
    @Override
    public List<String> loadArguments() {
        DesignSource source = design.source();
        if (source == null) {
            return arguments(design.fullName(), design.classpath());
        }
        return arguments(source.file() + DesignParameters.parameterListOf(design.name()), source.libraries());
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

    /** The digest covers this module too, since it rewrites the design's code. */
    @Override
    public String digest() {
        return Digest.of(
                design.fullName(),
                ClassFiles.digest(ClassFiles.locationsOf(UserDesign.class)),
                ClassFiles.digest(design.classpath()));
    }

    /**
     * Renames a user's design that has the name of a built-in one. Otherwise its counterexample would replay on the
     * built-in design.
     */
    @Override
    public String resolveNameClash(String name) {
        return "my-" + name;
    }

    @Override
    public String whySymmetryIsOff() {
        return "the design does not declare @Symmetric";
    }
}
