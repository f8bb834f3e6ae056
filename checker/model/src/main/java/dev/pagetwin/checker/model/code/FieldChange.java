package dev.pagetwin.checker.model.code;

/** A value that a hook has changed, at a path such as {@code saved[3]}. */
public record FieldChange(String field, String before, String after) {
    /** Stands for null, and for an entry that does not exist. */
    public static final String NONE = "none";

    public boolean isRemoval() {
        return after.equals(NONE);
    }

    /** The change as a line of a report: {@code saved[3]: none -> tags 7 0}. */
    public String text() {
        return field + ": " + before + " -> " + after;
    }
}
