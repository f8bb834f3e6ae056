package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.trace.FieldWriteScanner.Write;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the source line that has changed a field of a design (the user's implementation under test), for the report of
 * a failure.
 *
 * <p>The change happens in a hook, which is a method of the design that the kernel calls. The {@link HookRecorder} sees
 * only the field's values before and after the hook. So a {@link FieldWriteScanner} searches the bytecode for lines
 * that may write the field. That is a heuristic, and this class gives an answer only if exactly one line fits.
 */
public final class FieldWriteFinder {
    /** Matches an index or key in a field's path, such as {@code [3]}, or a set's member in braces. */
    private static final String SUBSCRIPT = "[\\[{].*?[]}]";

    private FieldWriteFinder() {}

    /**
     * Finds the line at which a hook has changed a field.
     *
     * @param hook the name of the hook's method
     * @param change one of the {@link TracedCall#changes} that were recorded for the hook
     * @return the file and line, or null unless exactly one line can have made the change
     */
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
        // If the change has removed a value, a line that removes fits. Otherwise, a line that stores or adds fits.
        List<Write> fitting = writes.stream()
                .filter(write -> write.removes() == change.isRemoval())
                .toList();
        return fitting.size() == 1 ? fitting.get(0).location() : null;
    }

    /** For the path {@code saved[3].tags}, returns {@code saved} and {@code tags}. */
    private static Set<String> fieldNamesIn(String path) {
        String[] names = path.replaceAll(SUBSCRIPT, "").split("\\.");
        return Set.copyOf(List.of(names));
    }
}
