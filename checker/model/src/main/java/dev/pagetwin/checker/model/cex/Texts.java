package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The rules for text in a counterexample file: length limits, allowed characters, the syntax of names, and wrapping.
 * {@link CexParser} shows an example file. The parser, the printer and {@link Counterexample} share these rules, so that
 * whatever is printed can be parsed again.
 *
 * <p>A <em>field</em> is a line with a name and a value, such as the title. The <em>description</em> is a block of
 * comment lines that start with {@code "# "}. The file ends with the <em>divergence</em>, which says how the
 * implementation departs from the specification. The divergence lists <em>differences</em>. Each difference has three
 * <em>columns</em>: a path that names a part of the state, the specification's value, and the implementation's value.
 *
 * <p>Most constants here are maximum lengths. They are named after what they limit.
 */
public final class Texts {
    /** The longest line, in characters. */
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
     * The longest description line, without its {@code "# "}. The limit is greater than {@link #WRAP_WIDTH}, to leave room
     * for a long word, which cannot be wrapped.
     */
    static final int MAX_DESCRIPTION_LENGTH = 98;

    /**
     * The longest path of a difference. The path and two values of {@link #MAX_DIFFERENCE_VALUE_LENGTH} characters still fit in {@link #MAX_LINE_LENGTH}.
     */
    static final int MAX_PATH_LENGTH = WRAP_WIDTH - 2;

    /** The longest value of the specification or the implementation in a difference. */
    static final int MAX_DIFFERENCE_VALUE_LENGTH = 150;

    /** The longest name of a counterexample, design, bug or preset. */
    static final int MAX_NAME_LENGTH = 60;

    /** The most steps in a file. */
    public static final int MAX_STEPS = 50_000;

    /** The largest file: 4 MB. */
    public static final int MAX_FILE_BYTES = 1 << 22;

    /** A name in kebab case, such as {@code tiny-swap}. */
    private static final Pattern KEBAB = Pattern.compile("[a-z0-9]+(?:-[a-z0-9]+)*");
    /** Like {@link #KEBAB}, but dots may also join the parts, as in {@code linux-6.12}. */
    private static final Pattern VERSIONED = Pattern.compile("[a-z0-9]+(?:[-.][a-z0-9]+)*");

    private static final Pattern PROPERTY = Pattern.compile("[A-Z][A-Za-z0-9]*");

    private Texts() {}

    /** The length in Unicode code points, which is what all limits count. */
    static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    /** Whether this is a valid name: lower-case words and numbers, joined by hyphens. */
    static boolean isName(String text) {
        return text.length() <= MAX_NAME_LENGTH && KEBAB.matcher(text).matches();
    }

    /**
     * Whether this names a design. The name may contain a version, as in {@code linux-6.12}, and parameters may follow
     * it.
     */
    static boolean isDesignName(String text) {
        // strip() returns the text without its parameters, and in() returns only the parameters.
        String name = DesignParameters.withoutParameters(text);
        boolean hasParameters = !name.equals(text);
        return name.length() <= MAX_NAME_LENGTH
                && VERSIONED.matcher(name).matches()
                && (!hasParameters || DesignParameters.isList(DesignParameters.parameterListOf(text)));
    }

    /** Whether this can be the name of a checked property, such as {@code NoLostTags}. */
    static boolean isPropertyName(String text) {
        return PROPERTY.matcher(text).matches();
    }

    /** Whether a character is allowed: a space or a visible, non-control character. */
    static boolean isVisible(int c) {
        return c == ' '
                || switch (Character.getType(c)) {
                    case Character.CONTROL,
                            Character.FORMAT,
                            Character.SURROGATE,
                            Character.SPACE_SEPARATOR,
                            Character.LINE_SEPARATOR,
                            Character.PARAGRAPH_SEPARATOR -> false;
                    default -> true;
                };
    }

    /** Whether this is valid free text. It must be visible and not empty, with no outer or double spaces. */
    static boolean isFreeText(String text, int longest) {
        return isDescriptionLine(text, longest) && !text.isEmpty() && text.charAt(0) != ' ' && !text.contains("  ");
    }

    /**
     * Whether this is a valid line of a description. It must have only visible characters, and no trailing space. It
     * may be empty or indented.
     */
    static boolean isDescriptionLine(String text, int longest) {
        return length(text) <= longest && text.codePoints().allMatch(Texts::isVisible) && !text.endsWith(" ");
    }

    /**
     * Whether this is a valid column of a difference. It must be ASCII, and have no double spaces, since double spaces
     * separate the columns.
     */
    static boolean isColumn(String text, int longest) {
        return isFreeText(text, longest) && isAscii(text);
    }

    static boolean isAscii(String text) {
        return text.chars().allMatch(c -> c < 128);
    }

    /** Rewraps each paragraph of a description that has an overlong line. */
    static List<String> rewrapDescription(List<String> lines) {
        List<String> description = new ArrayList<>();
        int start = 0;
        while (start < lines.size()) {
            // Find the end of the paragraph. Consecutive lines of running text form one paragraph. An empty or indented
            // line is a paragraph of its own.
            int end = start + 1;
            while (end < lines.size() && isRunningText(lines.get(start)) && isRunningText(lines.get(end))) {
                end++;
            }
            description.addAll(rewrappedIfTooWide(lines.subList(start, end)));
            start = end;
        }
        return description;
    }

    private static List<String> rewrappedIfTooWide(List<String> paragraph) {
        int room = WRAP_WIDTH - "# ".length();
        if (paragraph.stream().allMatch(line -> length(line) <= room)) {
            return paragraph;
        }
        String words = String.join(" ", paragraph).strip().replaceAll(" +", " ");
        String indentation = " ".repeat(indentation(paragraph.get(0)));
        return wrap(indentation, words, room);
    }

    /** How many spaces a line begins with. */
    static int indentation(String line) {
        return line.length() - line.stripLeading().length();
    }

    /** Whether a line is ordinary prose, which may be joined with its neighbours: it is neither empty nor indented. */
    private static boolean isRunningText(String line) {
        return !line.isEmpty() && !line.startsWith(" ");
    }

    /**
     * Wraps a text into rows of at most {@code width} characters. The first row starts with the prefix, and the other
     * rows with as many spaces. Words are not split.
     */
    static List<String> wrap(String prefix, String text, int width) {
        List<String> rows = new ArrayList<>();
        StringBuilder row = new StringBuilder(prefix);
        int room = width - prefix.length();
        // The characters in the current row, after its prefix.
        int used = 0;
        for (String word : text.split(" ")) {
            boolean needsNewRow = used > 0 && used + 1 + length(word) > room;
            if (needsNewRow) {
                rows.add(row.toString());
                row.setLength(0);
                row.append(" ".repeat(prefix.length()));
                used = 0;
            }
            String separator = used == 0 ? "" : " ";
            row.append(separator).append(word);
            used += separator.length() + length(word);
        }
        rows.add(row.toString());
        return rows;
    }

    /** The text with a question mark for everything that is not visible. */
    public static String printable(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints().forEach(c -> out.appendCodePoint(isVisible(c) ? c : '?'));
        return out.toString();
    }

    /** Sanitises and truncates a divergence's text for the file format. */
    public static Divergence sanitise(Divergence divergence) {
        // A difference may list all memory tags of a page, of which only a few differ. Those few would be hard to find,
        // or be cut off, so the brief form of the difference is used instead.
        List<Difference> differences = divergence.differences().stream()
                .map(difference -> difference.hidesAmongEqualTags() ? difference.brief() : difference)
                .map(difference -> new Difference(
                        sanitiseColumn(difference.path(), MAX_PATH_LENGTH),
                        sanitiseColumn(difference.spec(), MAX_DIFFERENCE_VALUE_LENGTH),
                        sanitiseColumn(difference.impl(), MAX_DIFFERENCE_VALUE_LENGTH)))
                .toList();
        return new Divergence(divergence.failure(), divergence.step(), differences, List.copyOf(divergence.broken()));
    }

    /**
     * Makes a text fit for a column. Each character that is not printable ASCII becomes "?", and runs of spaces become
     * one space. A text that is too long is cut, and then ends with its full length and its hash, so that two different
     * texts still differ.
     */
    private static String sanitiseColumn(String text, int longest) {
        String ascii =
                text.replaceAll("[^\\x20-\\x7e]", "?").replaceAll(" +", " ").strip();
        String whole = ascii.isEmpty() ? "empty" : ascii;
        if (isColumn(whole, longest)) {
            return whole;
        }
        String end = String.format(Locale.ROOT, "... (%d characters, %08x)", whole.length(), whole.hashCode());
        return whole.substring(0, longest - end.length()).strip() + end;
    }

    /** Whether this can be the name of a preset, a machine configuration such as {@code tag-storage+migration}. */
    static boolean isPresetName(String text) {
        return isName(text.replace('+', '-'));
    }

    /**
     * Converts the name of a design, class or preset to kebab case, and cuts it to {@code longest} characters. Returns
     * "design" if nothing is left of the name.
     */
    public static String toKebabCase(String text, int longest) {
        // Splits camel case, and turns each run of other characters into a hyphen: "TagPool_2" becomes "tag-pool-2".
        String words = text.replaceAll("(?<=[a-z0-9])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", "-")
                .replaceAll("^-", "");
        // Cut the name, and drop a hyphen that is left at its end.
        String name = words.substring(0, Math.min(words.length(), longest)).replaceAll("-$", "");
        return name.isEmpty() ? "design" : name;
    }
}
