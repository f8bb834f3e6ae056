package dev.pagetwin.checker.model.cex;

/**
 * The limits of a counterexample file. The parser, the printer and {@link Counterexample} share them, so that whatever
 * is printed can be parsed again.
 */
public final class CexLimits {
    /** In characters. A wrapped line counts as one, together with its continuations. */
    static final int MAX_LINE_LENGTH = 400;

    /** The characters before a field's value: its name, padded with spaces. */
    static final int FIELD_NAME_WIDTH = 9;

    /** For a difference's value on a line of its own: deeper than the path, less than {@link #FIELD_NAME_WIDTH}. */
    static final String COLUMN_INDENTATION = "    ";

    /** Fits 80 columns with two quote marks of a mail in front. Longer words are not split. */
    static final int WRAP_WIDTH = 78;

    static final int MAX_VALUE_LENGTH = MAX_LINE_LENGTH - FIELD_NAME_WIDTH;

    /** Without the {@code "# "}. Above {@link #WRAP_WIDTH}, to leave room for a long word. Also limits {@code harm}. */
    static final int MAX_DESCRIPTION_LENGTH = 98;

    /** A path and two values of {@link #MAX_DIFFERENCE_VALUE_LENGTH} still fit in {@link #MAX_LINE_LENGTH}. */
    static final int MAX_PATH_LENGTH = WRAP_WIDTH - 2;

    static final int MAX_DIFFERENCE_VALUE_LENGTH = 150;

    static final int MAX_NAME_LENGTH = 60;

    public static final int MAX_STEPS = 50_000;

    /** The largest file or mail: 16 MB. */
    public static final int MAX_FILE_BYTES = 1 << 24;

    /** More short lines would not fit in a heap of 256 MB. */
    static final int MAX_LINES = 400_000;

    /** The most counterexamples in one file or mail. */
    static final int MAX_COUNTEREXAMPLES = 1000;

    private CexLimits() {}
}
