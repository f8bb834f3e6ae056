package dev.pagetwin.checker.model.code;

import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Where the code of a design comes from. Reports use this to name the design, to find its source files, and to print a
 * command that loads it again.
 *
 * <p>The default methods describe a design that is compiled into pagetwin. A design that was loaded from a Java
 * class overrides them.
 */
public interface DesignOrigin {
    /** The origin of a design for which no class was loaded at run time. */
    DesignOrigin BUILT_IN = new DesignOrigin() {};

    /** The classes that were loaded to make the design, without those that they use. */
    default List<Class<?>> classes() {
        return List.of();
    }

    /** Finds a source file that a report on the design names. Returns null if the file is not found. */
    default @Nullable Path findSource(String file) {
        return SourceFileSearch.findOwnFile(file);
    }

    /** The command-line arguments that load the design again, unquoted. Empty if no arguments are known to do so. */
    default List<String> loadArguments() {
        return List.of();
    }

    /** A digest that changes whenever the loaded code does, or null if there is no such digest. */
    default @Nullable String digest() {
        return null;
    }

    /** The name to write in a counterexample, when the design's own name also names one of pagetwin's designs. */
    default String resolveNameClash(String name) {
        return name;
    }

    /** The reason to give when {@code explore --symmetry} cannot use symmetry reduction on the design. */
    default String whySymmetryIsOff() {
        return "the design may keep more than the saved tags of each swap slot";
    }
}
