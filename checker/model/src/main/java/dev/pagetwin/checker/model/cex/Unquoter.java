package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Recovers a counterexample from the text of an email, where it may be quoted, commented on and rewrapped.
 *
 * <ol>
 *   <li>Finds the first line, such as {@code > cex 2}. What precedes "cex" is the quote prefix.
 *   <li>Collects the following lines that have this prefix, and strips the prefix, up to the third {@code ---}. Lines
 *       that lack the prefix are inline replies, and are skipped.
 *   <li>Repairs lines that a mail program has wrapped. The second half of a wrapped line does not begin with the
 *       expected field name or step number. It gets indented, so that the parser joins it to the first half.
 * </ol>
 */
final class Unquoter {
    /**
     * Matches the first line, such as {@code > cex 2}. Group 1 is the quote prefix: up to 40 characters that are not
     * letters or digits.
     */
    private static final Pattern FIRST_LINE = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex ([0-9]+)(\\s.*)?");

    /** The indentation of a line that continues wrapped text. */
    private static final String INDENTATION = " ".repeat(CexLimits.FIELD_NAME_WIDTH);

    // The sections of a file, each numbered by how many "---" lines precede it. The header (0) and the footer consist
    // of fields, such as "title ...". Between them come a description in "#" lines, and then the numbered steps.
    private static final int STEPS_SECTION = 1;
    private static final int FOOTER_SECTION = 2;
    private static final int AFTER_FILE = 3;

    /** The quote prefix, such as {@code "> "}. */
    private final String quote;

    /** The lines of the counterexample that have been recovered so far. */
    private final List<LineCursor.Row> rows = new ArrayList<>();

    /** The current section, from 0 for the header. */
    private int section;

    /** The index in {@link FieldCursor#NAMES} of the field that should come next. */
    private int nextField;

    private int stepsSeen;

    private Unquoter(String quote) {
        this.quote = quote;
    }

    /** The lines of the first counterexample in the text, or null. */
    static @Nullable LineCursor findCounterexample(String file, String text) {
        String[] rows = text.split("\r?\n", -1);
        for (int i = 0; i < rows.length; i++) {
            Matcher first = FIRST_LINE.matcher(rows[i]);
            if (first.matches()) {
                Unquoter unquoter = new Unquoter(String.valueOf(first.group(1)));
                boolean hasMore = true;
                for (int j = i; j < rows.length && hasMore; j++) {
                    hasMore = unquoter.consume(rows[j], j + 1);
                }
                return LineCursor.of(file, unquoter.rows);
            }
        }
        return null;
    }

    /** Consumes a line of the email; false at the end of the counterexample. */
    private boolean consume(String row, int number) {
        // A quoted line may lack the space after the quote mark.
        String trimmedQuote = quote.stripTrailing();
        if (!row.startsWith(trimmedQuote)) {
            // An inline reply.
            return true;
        }
        int quoteLength = row.startsWith(quote) ? quote.length() : trimmedQuote.length();
        // Mail programs insert tabs, non-breaking spaces, byte order marks and zero-width spaces.
        String text = row.substring(quoteLength).replaceAll("[\\t\\u00a0]", " ").replaceAll("[\\ufeff\\u200b]", "");
        text = text.stripTrailing();
        if (text.isEmpty()) {
            return true;
        }
        boolean isOriginalLine = advanceIfOriginalLine(text);
        if (isOriginalLine) {
            rows.add(new LineCursor.Row(text, number, /* charactersCut= */ quoteLength));
        } else {
            String unindented = text.stripLeading();
            String prefix = continuationPrefix(unindented);
            // To name the right column of the email in an error, the parser needs the net number of characters cut.
            int indentation = text.length() - unindented.length();
            int charactersCut = quoteLength + indentation - prefix.length();
            rows.add(new LineCursor.Row(prefix + unindented, number, charactersCut));
        }
        if (text.equals(CexPrinter.SECTION_SEPARATOR)) {
            section++;
        }
        return section < AFTER_FILE;
    }

    /** What to put before the second half of a wrapped line, so that the parser reads it as a continuation. */
    private String continuationPrefix(String rest) {
        boolean isInDescription = section == STEPS_SECTION && stepsSeen == 0;
        if (isInDescription) {
            return "# ";
        }
        // The footer has a table with lines such as "  page p0 / tags   spec 1   impl 0". If such a line was wrapped
        // between its columns, a smaller indentation tells the parser that a new column starts.
        boolean startsColumn = section == FOOTER_SECTION && rest.matches("(spec|impl) .*");
        return startsColumn ? CexLimits.COLUMN_INDENTATION : INDENTATION;
    }

    /**
     * Returns true if the text starts a line of the original file, and false if it is the second half of a line that a
     * mail program has wrapped. If the text starts a step or field, this also advances to the next step or field.
     */
    private boolean advanceIfOriginalLine(String text) {
        // An indented line is original. The smallest indentation is two spaces in the footer, and four elsewhere.
        boolean isIndented = text.startsWith(section == FOOTER_SECTION ? "  " : CexLimits.COLUMN_INDENTATION);
        if (rows.isEmpty() || isIndented || text.equals(CexPrinter.SECTION_SEPARATOR)) {
            return true;
        }
        if (section == STEPS_SECTION) {
            if (text.startsWith((stepsSeen + 1) + " ")) {
                stepsSeen++;
                return true;
            }
            return text.startsWith("#");
        }
        // The field "harm" is optional. Without it, the field "why" comes next.
        boolean skipsOptionalHarm = nextField == FieldCursor.NAMES.indexOf("harm") && text.startsWith("why ");
        if (skipsOptionalHarm) {
            nextField++;
        }
        boolean isNextField =
                nextField < FieldCursor.NAMES.size() && text.startsWith(FieldCursor.NAMES.get(nextField) + " ");
        if (isNextField) {
            nextField++;
        }
        return isNextField;
    }
}
