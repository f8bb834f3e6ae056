package dev.pagetwin.checker.model.cex;

/**
 * The maximum lengths and the column widths of a counterexample file. {@link CexParser} shows an example file. The
 * parser, the printer and {@link Counterexample} share these limits, so that whatever is printed can be parsed again.
 *
 * <p>A <em>field</em> is a line with a name and a value, such as the title. The <em>description</em> is a block of
 * comment lines that start with {@code "# "}. A <em>difference</em> is a line of the footer with three columns: a path
 * that names a part of the state, the specification's value, and the implementation's value.
 */
public final class CexLimits {
    /** The longest line, in characters. A wrapped line counts as one, together with its continuations. */
    static final int MAX_LINE_LENGTH = 400;

    /** The number of characters before a field's value: the field's name, padded with spaces. */
    static final int FIELD_NAME_WIDTH = 9;

    /**
     * The indentation of a difference's value when it has a line of its own. It is deeper than the difference's path,
     * and less deep than {@link #FIELD_NAME_WIDTH}.
     */
    static final String COLUMN_INDENTATION = "    ";

    /**
     * The width at which text is wrapped. A line then still fits 80 columns with two quote marks of a mail in front.
     * Longer words are not split.
     */
    static final int WRAP_WIDTH = 78;

    /** The longest value of a field. */
    static final int MAX_VALUE_LENGTH = MAX_LINE_LENGTH - FIELD_NAME_WIDTH;

    /**
     * The longest description line, without its {@code "# "}. The limit is greater than {@link #WRAP_WIDTH}, to leave
     * room for a long word, which cannot be wrapped. It also limits the sentence of the {@code harm} field.
     */
    static final int MAX_DESCRIPTION_LENGTH = 98;

    /**
     * The longest path of a difference. The path and two values of {@link #MAX_DIFFERENCE_VALUE_LENGTH} characters
     * still fit in {@link #MAX_LINE_LENGTH}.
     */
    static final int MAX_PATH_LENGTH = WRAP_WIDTH - 2;

    /** The longest value of the specification or the implementation in a difference. */
    static final int MAX_DIFFERENCE_VALUE_LENGTH = 150;

    /** The longest name of a counterexample, design, bug or preset. */
    static final int MAX_NAME_LENGTH = 60;

    /** The most steps in a file. */
    public static final int MAX_STEPS = 50_000;

    /** The largest file or mail: 16 MB. */
    public static final int MAX_FILE_BYTES = 1 << 24;

    /** The most lines in a file. More short lines would not fit in a heap of 256 MB. */
    static final int MAX_LINES = 400_000;

    /** The most counterexamples in one file or mail. */
    static final int MAX_COUNTEREXAMPLES = 1000;

    private CexLimits() {}
}
