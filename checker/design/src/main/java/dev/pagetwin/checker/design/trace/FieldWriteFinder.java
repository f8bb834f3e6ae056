package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.trace.FieldWriteScanner.Write;
import dev.pagetwin.checker.model.code.FieldChange;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Guesses from the bytecode which line of a hook has changed a field. Answers only if exactly one line fits. */
public final class FieldWriteFinder {
    /** Matches an index or key in a field's path, such as {@code [3]}, or a set's member in braces. */
    private static final String SUBSCRIPT = "[\\[{].*?[]}]";

    private FieldWriteFinder() {}

    /** Returns the file and line, or null. */
    public static @Nullable String lineOf(Class<?> design, String hook, FieldChange change) {
        FieldWriteScanner scanner = FieldWriteScanner.scan(design, hook, fieldNamesIn(change.field()));
        if (scanner.hasFoundAlias()) {
            // The field's contents are also in a local variable or a parameter, so any line could have changed them.
            return null;
        }
        Set<Write> writes = scanner.writes();
        if (change.isRemoval() && writes.size() == 1) {
            // Even a line that stores can remove a value, since it may store null.
            return writes.iterator().next().location();
        }
        List<Write> fitting = writes.stream()
                .filter(write -> write.removes() == change.isRemoval())
                .toList();
        return fitting.size() == 1 ? fitting.get(0).location() : null;
    }

    private static Set<String> fieldNamesIn(String path) {
        String[] names = path.replaceAll(SUBSCRIPT, "").split("\\.");
        return Set.copyOf(List.of(names));
    }
}
