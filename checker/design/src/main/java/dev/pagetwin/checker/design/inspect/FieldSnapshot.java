package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.code.FieldChange;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** All values that a design's fields lead to, by path, so that a report can show what each call changed. */
public final class FieldSnapshot {
    /** More changed elements of an array are shown as a single range. */
    private static final int MAX_SINGLE_ELEMENTS = 4;

    /** An array of primitives is stored as a copy, and any other value as a String. */
    private final Map<String, Object> values = new HashMap<>();

    private FieldSnapshot() {}

    public static FieldSnapshot take(Object design) {
        FieldSnapshot snapshot = new FieldSnapshot();
        for (Field field : ReflectedClasses.fields(design.getClass())) {
            try {
                FieldPaths.walk(design, field, snapshot::add);
            } catch (RuntimeException | AssertionError e) {
                // Iterating a library's collection may call the design's code. If that throws, the run must go on.
                snapshot.values.put(
                        field.getName(), "unreadable (" + e.getClass().getSimpleName() + ")");
            }
        }
        return snapshot;
    }

    /** Returns whether the walk must go on into its parts. */
    private boolean add(FieldPaths.Path fieldPath, Object object) {
        String path = fieldPath.text();
        if (fieldPath.isSetMember()) {
            values.put(path, "present");
        } else if (ObjectText.isPrimitiveArray(object)) {
            int length = Array.getLength(object);
            // The default only satisfies the nullness checker.
            Class<?> element = Objects.requireNonNullElse(object.getClass().getComponentType(), byte.class);
            Object copy = Array.newInstance(element, length);
            System.arraycopy(object, 0, copy, 0, length);
            values.put(path, copy);
        } else if (ObjectText.isPrintedWhole(object)) {
            values.put(path, ObjectText.of(object));
        } else {
            values.put(path, ObjectText.typeName(object));
            return true;
        }
        return false;
    }

    public List<FieldChange> changesSince(FieldSnapshot earlier) {
        return changesSince(earlier, _ -> null);
    }

    /** @param asTags gives the text of an array that is known to hold tags, and null for any other value */
    public List<FieldChange> changesSince(FieldSnapshot earlier, Function<Object, @Nullable String> asTags) {
        List<String> paths = Stream.<String>concat(earlier.values.keySet().stream(), values.keySet().stream())
                .filter(path -> !Objects.deepEquals(earlier.values.get(path), values.get(path)))
                .distinct()
                .sorted(FieldPaths.ORDER)
                .toList();
        List<FieldChange> changes = new ArrayList<>();
        for (String path : paths) {
            Object before = earlier.values.get(path);
            Object after = values.get(path);
            if (before != null && after != null && areArraysOfSameShape(before, after) && asTags.apply(after) == null) {
                changes.addAll(changedElements(path, before, after));
            } else {
                changes.add(new FieldChange(path, text(before, asTags), text(after, asTags)));
            }
        }
        return changes;
    }

    private static String text(@Nullable Object value, Function<Object, @Nullable String> asTags) {
        if (value == null) {
            return FieldChange.NONE;
        }
        String tags = asTags.apply(value);
        return tags == null ? ObjectText.of(value) : tags;
    }

    private static boolean areArraysOfSameShape(Object before, Object after) {
        return before.getClass().isArray()
                && before.getClass() == after.getClass()
                && Array.getLength(before) == Array.getLength(after);
    }

    private static List<FieldChange> changedElements(String path, Object before, Object after) {
        int[] changed = IntStream.range(0, Array.getLength(before))
                .filter(i -> !Objects.equals(Array.get(before, i), Array.get(after, i)))
                .toArray();
        if (changed.length > MAX_SINGLE_ELEMENTS) {
            return List.of(changedRange(path, before, after, changed[0], changed[changed.length - 1]));
        }
        return IntStream.of(changed)
                .mapToObj(i -> changedRange(path, before, after, i, i))
                .toList();
    }

    private static FieldChange changedRange(String path, Object before, Object after, int first, int last) {
        return new FieldChange(
                path + "[" + first + (first == last ? "" : ".." + last) + "]",
                ObjectText.formatElements(before, first, last + 1),
                ObjectText.formatElements(after, first, last + 1));
    }
}
