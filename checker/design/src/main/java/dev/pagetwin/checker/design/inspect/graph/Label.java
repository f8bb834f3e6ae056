package dev.pagetwin.checker.design.inspect.graph;

import java.lang.reflect.Field;

/**
 * Says how an object refers to another: as a container to its contents, or by a field. The name alone does not tell
 * which, since a field may be called {@code value} too.
 */
public record Label(String name, boolean isContent, boolean isScratch) {
    public static final Label KEY = ofContent("key");

    /** A value of a map, or the value in a wrapper such as an {@code Optional}. */
    public static final Label VALUE = ofContent("value");

    public static final Label ELEMENT = ofContent("element");

    /** The bytes of a buffer or a memory segment. */
    public static final Label ARRAY = ofPart("array");

    public static final Label COMPARATOR = ofPart("comparator");

    static Label ofField(Field field) {
        return new Label(field.getName(), /* isContent= */ false, ReflectedClasses.isScratch(field));
    }

    private static Label ofContent(String name) {
        return new Label(name, /* isContent= */ true, /* isScratch= */ false);
    }

    private static Label ofPart(String name) {
        return new Label(name, /* isContent= */ false, /* isScratch= */ false);
    }
}
