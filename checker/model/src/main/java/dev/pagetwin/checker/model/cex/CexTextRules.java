package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.result.InputText;
import dev.pagetwin.checker.model.design.DesignParameters;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The characters and names that a counterexample file may contain. The parser and the constructor of
 * {@link Counterexample} share these rules, so that whatever is printed can be parsed again.
 */
public final class CexTextRules {
    private static final Pattern KEBAB = Pattern.compile("[a-z0-9]+(?:-[a-z0-9]+)*");
    /** Dots may also join the parts, as in {@code linux-6.12}. */
    private static final Pattern VERSIONED = Pattern.compile("[a-z0-9]+(?:[-.][a-z0-9]+)*");

    private static final Pattern PROPERTY = Pattern.compile("[A-Z][A-Za-z0-9]*");

    /** An optional number, a name (group 1), arguments, and an optional result or comment. */
    private static final Pattern STEP =
            Pattern.compile("\\s*+(?:[0-9]++\\s++)?([a-z.-]++)(?:\\s++[a-z-]++=\\S*+)*+\\s*+(?:[=#].*)?");

    /** What {@link InputText} makes of a byte that is not UTF-8. */
    static final char INVALID_BYTE = '\ufffd';

    private static final Pattern HIDDEN_LINE = Pattern.compile("\\v\\h*+[^\\s#]");

    private CexTextRules() {}

    /** @throws CexException if the input is too long, or is not text */
    public static String decode(String file, byte[] bytes) throws CexException {
        if (bytes.length > CexLimits.MAX_FILE_BYTES) {
            throw new CexException(file, 1, 1, "the file has more than " + CexLimits.MAX_FILE_BYTES + " bytes");
        }
        String text = InputText.decode(bytes);
        if (text.chars().limit(8).anyMatch(c -> c == 0)) {
            throw new CexException(file, 1, 1, "UTF-16 or binary data", "UTF-8 text");
        }
        requireFewLines(file, text);
        return text;
    }

    static void requireFewLines(String file, String text) throws CexException {
        if (text.lines().count() > CexLimits.MAX_LINES) {
            throw new CexException(file, 1, 1, "the file has more than " + CexLimits.MAX_LINES + " lines");
        }
    }

    /** @throws CexException if the rest has a character that cannot be seen, such as a no-break space */
    public static String withoutComment(String file, int lineNumber, String line) throws CexException {
        // An editor shows a new line after such a character, so what follows is no comment.
        boolean hasHiddenLine = HIDDEN_LINE.matcher(line).find();
        String text = (hasHiddenLine ? line : line.split("#", 2)[0])
                .replace('\t', ' ')
                .stripTrailing();
        for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
            int c = text.codePointAt(at);
            if (c == INVALID_BYTE) {
                throw invalidByte(file, lineNumber, at + 1);
            }
            if (!isVisible(c)) {
                String name = String.format(Locale.ROOT, "U+%04X %s", c, Character.getName(c));
                throw new CexException(file, lineNumber, at + 1, name, "visible text or a plain space");
            }
        }
        return text;
    }

    /**
     * A comment may have any character, as in a step file. Reports print it, so the invisible ones are dropped, such as
     * the joiner in an emoji. A line break stays, for the parser to refuse: an editor shows a new line after it.
     */
    static String visibleComment(String comment) {
        return comment.replaceAll("\\p{Zs}", " ")
                .replaceAll("[\\p{Cc}\\p{Cf}&&\\V]", "")
                .stripTrailing();
    }

    static CexException invalidByte(String file, int line, int column) {
        return new CexException(file, line, column, "a byte of another encoding", "UTF-8 text");
    }

    /** Whether a line has the form of a step, and so must not be taken for prose. */
    public static boolean looksLikeStep(String line) {
        Matcher step = STEP.matcher(line);
        return step.matches() && ("finish".equals(step.group(1)) || Ops.named(String.valueOf(step.group(1))) != null);
    }

    /** The length in Unicode code points, which is what the limits on the length of text count. */
    static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    static boolean isName(String text) {
        return text.length() <= CexLimits.MAX_NAME_LENGTH && KEBAB.matcher(text).matches();
    }

    /** Accepts a version and parameters, as in {@code linux-6.12} and {@code tag-pool(8,true)}. */
    static boolean isDesignName(String text) {
        String name = DesignParameters.withoutParameters(text);
        boolean hasParameters = !name.equals(text);
        return name.length() <= CexLimits.MAX_NAME_LENGTH
                && VERSIONED.matcher(name).matches()
                && (!hasParameters || DesignParameters.isList(DesignParameters.parameterListOf(text)));
    }

    static boolean isPropertyName(String text) {
        return PROPERTY.matcher(text).matches();
    }

    static boolean isVisible(int codePoint) {
        return codePoint == ' '
                || switch (Character.getType(codePoint)) {
                    case Character.CONTROL,
                            Character.FORMAT,
                            Character.SURROGATE,
                            Character.SPACE_SEPARATOR,
                            Character.LINE_SEPARATOR,
                            Character.PARAGRAPH_SEPARATOR -> false;
                    default -> true;
                };
    }

    static boolean isFreeText(String text, int maxLength) {
        return isDescriptionLine(text, maxLength) && !text.isEmpty() && text.charAt(0) != ' ' && !text.contains("  ");
    }

    static boolean isDescriptionLine(String text, int maxLength) {
        return length(text) <= maxLength && text.codePoints().allMatch(CexTextRules::isVisible) && !text.endsWith(" ");
    }

    /** A column of a difference must be ASCII, without double spaces, since those separate the columns. */
    static boolean isColumn(String text, int maxLength) {
        return isFreeText(text, maxLength) && isAscii(text);
    }

    static boolean isAscii(String text) {
        return text.chars().allMatch(c -> c < 128);
    }

    public static String printable(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints().forEach(c -> out.appendCodePoint(isVisible(c) ? c : '?'));
        return out.toString();
    }

    static boolean isPresetName(String text) {
        return isName(text.replace('+', '-'));
    }

    /** Returns "design" if nothing is left of the name. */
    public static String toKebabCase(String text, int maxLength) {
        // For example, "TagPool_2" becomes "Tag-Pool_2", then "tag-pool_2", and then "tag-pool-2".
        String splitAtCapitals = text.replaceAll("(?<=[a-z0-9])(?=[A-Z])", "-");
        String words = splitAtCapitals
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^a-z0-9]+", "-")
                .replaceAll("^-", "");
        String name = words.substring(0, Math.min(words.length(), maxLength)).replaceAll("-$", "");
        return name.isEmpty() ? "design" : name;
    }
}
