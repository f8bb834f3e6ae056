package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;

/**
 * Recovers a counterexample from a mail, where it may be quoted, commented on and rewrapped. Unquoted lines are
 * replies. Fields come in a fixed order, so a line that does not begin with the next one is the second half of a
 * wrapped line. It gets indented, because the parser joins an indented line to the one before.
 */
final class Unquoter {
    private final CexExcerpt excerpt;

    private final boolean rejoinsLines;

    private final List<LineCursor.Row> rows = new ArrayList<>();

    private final Position position = new Position();

    private Unquoter(CexExcerpt excerpt, boolean rejoinsLines) {
        this.excerpt = excerpt;
        this.rejoinsLines = rejoinsLines;
    }

    /** @param rejoinsLines whether to take a line that is out of place for the second half of a wrapped line */
    static LineCursor unquote(CexExcerpt excerpt, boolean rejoinsLines) {
        Unquoter unquoter = new Unquoter(excerpt, rejoinsLines);
        List<String> lines = excerpt.lines();
        // A letter goes on after the counterexample. In a plain file, the parser must see such text, and refuse it.
        for (int i = 0; i < lines.size() && (excerpt.isPlain() || !unquoter.position.isPastEnd()); i++) {
            unquoter.addIfQuoted(lines.get(i), excerpt.firstLine() + i);
        }
        return new LineCursor(excerpt.file(), unquoter.rows);
    }

    private void addIfQuoted(String line, int lineNumber) {
        String quote = excerpt.quote();
        // A quoted line may lack the space after the quote mark.
        String quoteOfLine = line.startsWith(quote) ? quote : quote.stripTrailing();
        if (!line.startsWith(quoteOfLine)) {
            return;
        }
        String text = line.substring(quoteOfLine.length()).replace('\t', ' ').stripTrailing();
        if (text.startsWith("#")) {
            text = CexTextRules.visibleComment(text);
        }
        if (text.isEmpty() || (position.isPastEnd() && CexExcerpt.isBlankOrComment(text))) {
            return;
        }
        // A mailer may leave a single word such as "fault" on a line, but hardly a step with arguments.
        boolean isStep = CexTextRules.looksLikeStep(text) && (excerpt.isPlain() || text.contains("="));
        boolean isSecondHalf =
                rejoinsLines && !rows.isEmpty() && !isStep && !position.isPastEnd() && !position.isStartOfLine(text);
        if (isSecondHalf) {
            addSecondHalf(text, lineNumber, quoteOfLine.length());
        } else {
            rows.add(new LineCursor.Row(text, lineNumber, /* charactersCut= */ quoteOfLine.length()));
            position.advancePast(text);
        }
    }

    private void addSecondHalf(String text, int lineNumber, int quoteLength) {
        String unindented = text.stripLeading();
        String prefix = position.continuationPrefix(unindented);
        // An error must name a column of the email. So tell the parser how far the text has moved to the left.
        int removed = quoteLength + text.length() - unindented.length();
        int added = prefix.length();
        rows.add(new LineCursor.Row(prefix + unindented, lineNumber, /* charactersCut= */ removed - added));
    }

    private enum Section {
        HEADER,
        STEPS,
        FOOTER,
        PAST_END
    }

    /** How far we are in the counterexample, and therefore how its next line can begin. */
    private static final class Position {
        private static final String TABLE_INDENTATION = "  ";

        /** The parser joins a line with this indentation to the line before it, as more of the same text. */
        private static final String SAME_TEXT_INDENTATION = " ".repeat(CexLimits.FIELD_NAME_WIDTH);

        /** The parser joins a line with this indentation to the line before it, as the next column of the table. */
        private static final String NEXT_COLUMN_INDENTATION = CexLimits.COLUMN_INDENTATION;

        private Section section = Section.HEADER;

        private final List<String> remainingFields = new ArrayList<>(CexFieldReader.NAMES);

        private int nextStepNumber = 1;

        boolean isPastEnd() {
            return section == Section.PAST_END;
        }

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

        void advancePast(String text) {
            if (text.equals(CexPrinter.SECTION_SEPARATOR) && !isPastEnd()) {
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
