package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Recovers a counterexample from the text of an email, where it may be quoted, commented on and rewrapped. For example:
 *
 * <pre>
 * &gt; title    mprotect without PROT_MTE
 * &gt; clears VM_MTE
 * Are you sure?
 * &gt; design   mte
 * </pre>
 *
 * <p>becomes:
 *
 * <pre>
 * title    mprotect without PROT_MTE
 *          clears VM_MTE
 * design   mte
 * </pre>
 *
 * <p>"Are you sure?" is not quoted, so it is a reply, and is dropped. The fields of a file come in a fixed order, and
 * "clears" is not the name of the next field. So a mail program has wrapped that line. Its second half gets indented,
 * because the parser joins an indented line to the line before it.
 */
final class Unquoter {
    /**
     * Matches the first line, such as {@code > cex 2}. Group 1 is the quote prefix: up to 40 characters that are not
     * letters or digits.
     */
    private static final Pattern FIRST_LINE = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex ([0-9]+)(\\s.*)?");

    /** The quote prefix, such as {@code "> "}. */
    private final String quote;

    /** The lines of the counterexample that have been recovered so far. */
    private final List<LineCursor.Row> rows = new ArrayList<>();

    private final Position position = new Position();

    private Unquoter(String quote) {
        this.quote = quote;
    }

    /** The lines of the first counterexample in the text, or null. */
    static @Nullable LineCursor findCounterexample(String file, String text) {
        String[] lines = text.split("\r?\n", -1);
        for (int i = 0; i < lines.length; i++) {
            Matcher firstLine = FIRST_LINE.matcher(lines[i]);
            if (firstLine.matches()) {
                String quote = String.valueOf(firstLine.group(1));
                return LineCursor.of(file, new Unquoter(quote).unquoteFrom(lines, i));
            }
        }
        return null;
    }

    /** Recovers the counterexample that begins at the index {@code start} of the email's lines. */
    private List<LineCursor.Row> unquoteFrom(String[] lines, int start) {
        for (int i = start; i < lines.length && !position.isPastEnd(); i++) {
            addIfQuoted(lines[i], /* lineNumber= */ i + 1);
        }
        return rows;
    }

    /** Adds a line of the email to {@link #rows}, unless it is a reply or empty. */
    private void addIfQuoted(String line, int lineNumber) {
        // A quoted line may lack the space after the quote mark.
        String quoteOfLine = line.startsWith(quote) ? quote : quote.stripTrailing();
        if (!line.startsWith(quoteOfLine)) {
            return;
        }
        String text = undoWhitespaceChanges(line.substring(quoteOfLine.length()));
        if (text.isEmpty()) {
            return;
        }
        boolean isSecondHalf = !rows.isEmpty() && !position.isStartOfLine(text);
        if (isSecondHalf) {
            addSecondHalf(text, lineNumber, quoteOfLine.length());
        } else {
            rows.add(new LineCursor.Row(text, lineNumber, /* charactersCut= */ quoteOfLine.length()));
            position.advancePast(text);
        }
    }

    /** Mail programs insert tabs, non-breaking spaces, byte order marks and zero-width spaces. */
    private static String undoWhitespaceChanges(String text) {
        return text.replaceAll("[\\t\\u00a0]", " ")
                .replaceAll("[\\ufeff\\u200b]", "")
                .stripTrailing();
    }

    /** Adds the second half of a wrapped line, in the form that the parser reads as a continuation. */
    private void addSecondHalf(String text, int lineNumber, int quoteLength) {
        String unindented = text.stripLeading();
        String prefix = position.continuationPrefix(unindented);
        // An error must name a column of the email. So tell the parser how far the text has moved to the left.
        int removed = quoteLength + text.length() - unindented.length();
        int added = prefix.length();
        rows.add(new LineCursor.Row(prefix + unindented, lineNumber, /* charactersCut= */ removed - added));
    }

    /** The sections of a file. Each ends with a line {@code ---}. {@link CexParser} shows an example. */
    private enum Section {
        /** Fields, such as "title ...". */
        HEADER,
        /** A description in "#" lines, and then the numbered steps. */
        STEPS,
        /** More fields, and a table of the differences between the two models. */
        FOOTER,
        PAST_END
    }

    /** How far we are in the counterexample, and therefore how its next line can begin. */
    private static final class Position {
        /** The indentation of a row of the footer's table. */
        private static final String TABLE_INDENTATION = "  ";

        /** The parser joins a line with this indentation to the line before it, as more of the same text. */
        private static final String SAME_TEXT_INDENTATION = " ".repeat(CexLimits.FIELD_NAME_WIDTH);

        /** The parser joins a line with this indentation to the line before it, as the next column of the table. */
        private static final String NEXT_COLUMN_INDENTATION = CexLimits.COLUMN_INDENTATION;

        private Section section = Section.HEADER;

        /** The fields that are still to come, in order. */
        private final List<String> remainingFields = new ArrayList<>(CexFieldReader.NAMES);

        private int nextStepNumber = 1;

        boolean isPastEnd() {
            return section == Section.PAST_END;
        }

        /** Whether the text starts a line of the original file, and is not the second half of a wrapped line. */
        boolean isStartOfLine(String text) {
            if (isIndentedByPrinter(text) || text.equals(CexPrinter.SECTION_SEPARATOR)) {
                return true;
            }
            if (section == Section.STEPS) {
                return startsNextStep(text) || text.startsWith("#");
            }
            return startsNextField(text) || startsWhyInsteadOfHarm(text);
        }

        /** {@link CexPrinter} indents the rows of the table, and the rest of a line that it has wrapped itself. */
        private boolean isIndentedByPrinter(String text) {
            boolean isTableRow = section == Section.FOOTER && text.startsWith(TABLE_INDENTATION);
            return isTableRow || text.startsWith(NEXT_COLUMN_INDENTATION) || text.startsWith(SAME_TEXT_INDENTATION);
        }

        /** Moves past a line of the original file. */
        void advancePast(String text) {
            if (text.equals(CexPrinter.SECTION_SEPARATOR)) {
                section = Section.values()[section.ordinal() + 1];
            } else if (section == Section.STEPS) {
                if (startsNextStep(text)) {
                    nextStepNumber++;
                }
            } else if (startsWhyInsteadOfHarm(text)) {
                remainingFields.remove("harm");
                remainingFields.remove("why");
            } else if (startsNextField(text)) {
                remainingFields.remove(0);
            }
        }

        private boolean startsNextStep(String text) {
            return text.startsWith(nextStepNumber + " ");
        }

        private boolean startsNextField(String text) {
            return !remainingFields.isEmpty() && text.startsWith(remainingFields.get(0) + " ");
        }

        /** The last two fields are "harm" and "why", and a file may leave out "harm". */
        private boolean startsWhyInsteadOfHarm(String text) {
            boolean isHarmNext =
                    !remainingFields.isEmpty() && remainingFields.get(0).equals("harm");
            return isHarmNext && text.startsWith("why ");
        }

        /** What to put before the second half of a wrapped line, so that the parser reads it as a continuation. */
        String continuationPrefix(String secondHalf) {
            boolean isInDescription = section == Section.STEPS && nextStepNumber == 1;
            if (isInDescription) {
                return "# ";
            }
            // A row of the table looks like "  page p0 / tags   spec 1   impl 0". Was it wrapped between two columns?
            boolean startsColumn = section == Section.FOOTER && secondHalf.matches("(spec|impl) .*");
            return startsColumn ? NEXT_COLUMN_INDENTATION : SAME_TEXT_INDENTATION;
        }
    }
}
