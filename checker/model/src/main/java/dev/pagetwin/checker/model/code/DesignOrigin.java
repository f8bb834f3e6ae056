package dev.pagetwin.checker.model.code;

import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Where a design's code comes from, for reports. The defaults describe a design that is compiled into pagetwin. */
public interface DesignOrigin {
    DesignOrigin BUILT_IN = new DesignOrigin() {};

    /** The classes that were loaded to make the design, without those that they use. */
    default List<Class<?>> classes() {
        return List.of();
    }

    default @Nullable Path findSource(String file) {
        return SourceFileSearch.findOwnFile(file);
    }

    /** The unquoted arguments that load the design again. Empty if none are known. */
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
