package dev.pagetwin.checker.model.code;

/**
 * A value in a design's fields that a hook has changed.
 *
 * @param field the path of the value, such as {@code saved[3]}
 * @param before the value before the hook, or {@link #NONE}
 * @param after the value after the hook, or {@link #NONE}
 */
public record FieldChange(String field, String before, String after) {
    /** Stands for null, and for an entry that does not exist. */
    public static final String NONE = "none";

    /** Whether the hook has removed the entry or set the field to null. */
    public boolean isRemoval() {
        return after.equals(NONE);
    }

    /** The change as a line of a report: {@code saved[3]: none -> tags 7 0}. */
    public String text() {
        return field + ": " + before + " -> " + after;
    }
}
