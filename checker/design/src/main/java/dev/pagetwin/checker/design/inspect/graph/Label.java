package dev.pagetwin.checker.design.inspect.graph;

/**
 * Says how an object refers to another: as a container to its contents, or by a field. The name alone does not tell
 * which, since a field may be called {@code value} too.
 *
 * @param isContent whether the other object is a key, a value or an element of a container
 */
public record Label(String name, boolean isContent) {
    /** A key of a map. */
    public static final Label KEY = new Label("key", /* isContent= */ true);

    /** A value of a map, or the value in a wrapper such as an {@code Optional}. */
    public static final Label VALUE = new Label("value", /* isContent= */ true);

    /** An element of an array or a collection. */
    public static final Label ELEMENT = new Label("element", /* isContent= */ true);

    /** The array of a buffer. */
    public static final Label ARRAY = ofField("array");

    /** The comparator of a sorted map or collection. */
    public static final Label COMPARATOR = ofField("comparator");

    static Label ofField(String name) {
        return new Label(name, /* isContent= */ false);
    }
}
