package dev.pagetwin.checker.linux.series.patch;

import java.util.Collections;
import java.util.SortedMap;

/** The files in which one version of a kernel differs from the user's tree as it is on disk, by relative path. */
public record Overlay(SortedMap<String, Overlay.Entry> files) {
    public static final Overlay NONE = new Overlay(Collections.emptySortedMap());

    public enum Kind {
        FILE,
        EXECUTABLE,
        SYMLINK,
        DELETED
    }

    /** {@code text} holds one character for each byte (ISO 8859-1); for a symbolic link it is the target. */
    public record Entry(Kind kind, String text) {}
}
