package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexLimits;
import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.OldSteps;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Splits a {@link StepFile} into lines. A row is a physical line, and a {@link Line} may be wrapped over several. */
final class StepFileLines {
    /** Users may paste this row of a counterexample along with its steps. */
    private static final String SEPARATOR = "---";

    /** A row continues the previous one if it is indented, and begins with an argument or the result. */
    private static final Pattern CONTINUATION = Pattern.compile(" +[a-z]*=");

    private static final Pattern FOOTER_START = Pattern.compile("diverge +step [0-9]+");

    /** A field of the footer, a difference, or a wrapped part of either. */
    private static final Pattern FOOTER_ROW = Pattern.compile("(harm|why) .*|  \\S.*  spec .*|    (spec|impl) .*");

    private static final String WRAPPED_FIELD = " ".repeat(9);

    /** The longest step or setting, without its comment. */
    private static final int MAX_LINE_LENGTH = 4000;

    private StepFileLines() {}

    /** Drops comments, blank lines and a counterexample's footer, and joins wrapped lines. */
    static List<Line> read(String name, byte[] bytes) throws CexException {
        List<String> rows = CexTextRules.decode(name, bytes).lines().toList();
        List<Line> lines = new ArrayList<>();
        boolean isAfterSeparator = false;
        boolean isInFooter = false;
        for (int i = 0; i < rows.size(); i++) {
            int rowNumber = i + 1;
            String text = CexTextRules.withoutComment(name, rowNumber, rows.get(i));
            if (text.isEmpty()) {
                continue;
            }
            String nextRow = rowNumber < rows.size() ? rows.get(rowNumber) : "";
            isInFooter = (isInFooter && isFooterRow(text, nextRow))
                    || (isAfterSeparator && FOOTER_START.matcher(text).matches());
            isAfterSeparator = text.equals(SEPARATOR);
            if (isInFooter || isAfterSeparator) {
                continue;
            }
            if (!lines.isEmpty() && isContinuation(text)) {
                Line wrappedLine = lines.removeLast();
                lines.add(joined(wrappedLine, text, rowNumber));
            } else {
                Line.Piece wholeRow = new Line.Piece(/* offset= */ 0, rowNumber, /* charactersBefore= */ 0);
                lines.add(new Line(name, text, List.of(wholeRow)));
            }
            if (lines.getLast().text().length() > MAX_LINE_LENGTH) {
                throw new CexException(name, rowNumber, 1, "the line has more than " + MAX_LINE_LENGTH + " characters");
            }
            if (lines.size() > CexLimits.MAX_STEPS + StepSettings.KEYWORDS.size()) {
                throw new CexException(name, rowNumber, 1, "the file has more than " + CexLimits.MAX_STEPS + " steps");
            }
        }
        // Translate steps that are written in the syntax of an earlier version of pagetwin.
        return lines.stream().map(OldSteps::inCurrentSyntax).toList();
    }

    static boolean isContinuation(String row) {
        return CONTINUATION.matcher(row).lookingAt();
    }

    private static boolean isFooterRow(String text, String nextRow) {
        if (text.startsWith(WRAPPED_FIELD)) {
            // A wrapped sentence may end with a single word such as "fault".
            return !(CexTextRules.looksLikeStep(text) && text.contains("="));
        }
        boolean isPathOfDifference = text.startsWith("  ") && nextRow.startsWith("    spec ");
        return !CexTextRules.looksLikeStep(text)
                && (isPathOfDifference || FOOTER_ROW.matcher(text).matches());
    }

    private static Line joined(Line start, String continuation, int rowNumber) {
        String rest = continuation.stripLeading();
        List<Line.Piece> pieces = new ArrayList<>(start.pieces());
        int offsetInJoinedText = start.text().length() + 1;
        int indentation = continuation.length() - rest.length();
        pieces.add(new Line.Piece(offsetInJoinedText, rowNumber, indentation));
        return new Line(start.file(), start.text() + " " + rest, pieces);
    }
}
