package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.OldSteps;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Splits the text of a {@link StepFile} (a file of hand-written steps) into lines for the parser. In this class, a
 * <em>row</em> is a physical line of the file. A {@link Line} is one step or setting, which may be wrapped over several
 * rows. A line has one {@link Line.Piece} for each of its rows, so that an error message can name the right row.
 */
final class StepFileLines {
    /** In a counterexample, this row stands before and after the steps. Users may paste it along with the steps. */
    private static final String SEPARATOR = "---";

    /**
     * The start of a row that continues the previous row. Such a row is indented, and begins with an argument
     * ({@code va=v0}) or with the result ({@code = ok}).
     */
    private static final Pattern CONTINUATION = Pattern.compile(" +[a-z]*=");

    private StepFileLines() {}

    /**
     * The lines that are not blank, without their comments. Wrapped lines are joined, and a counterexample's footer is
     * left out.
     */
    static List<Line> read(String name, byte[] bytes) {
        List<Line> lines = new ArrayList<>();
        int rowNumber = 0;
        for (String row : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
            rowNumber++;
            String withoutComment = row.split("#", 2)[0];
            String text =
                    CexTextRules.printable(withoutComment.replace('\t', ' ').stripTrailing());
            // A separator after the first step starts the footer. A separator before the first step is skipped.
            if (text.equals(SEPARATOR) && hasStep(lines)) {
                break;
            }
            if (text.isEmpty() || text.equals(SEPARATOR)) {
                continue;
            }
            if (!lines.isEmpty() && CONTINUATION.matcher(text).lookingAt()) {
                Line wrappedLine = lines.removeLast();
                lines.add(joined(wrappedLine, text, rowNumber));
            } else {
                Line.Piece wholeRow = new Line.Piece(/* offset= */ 0, rowNumber, /* charactersBefore= */ 0);
                lines.add(new Line(name, text, List.of(wholeRow)));
            }
        }
        // Translate steps that are written in the syntax of an earlier version of pagetwin.
        return lines.stream().map(OldSteps::inCurrentSyntax).toList();
    }

    /**
     * Whether any line is a step. Every line counts as a step, except a setting such as {@code bounds pages=4}.
     */
    private static boolean hasStep(List<Line> lines) {
        return !lines.stream().allMatch(StepFileLines::isSetting);
    }

    private static boolean isSetting(Line line) {
        return StepSettings.KEYWORDS.contains(line.words().next().text());
    }

    /** Appends a row to the line that it continues. The new piece records the row's number and indentation. */
    private static Line joined(Line start, String continuation, int rowNumber) {
        String rest = continuation.stripLeading();
        List<Line.Piece> pieces = new ArrayList<>(start.pieces());
        int offsetInJoinedText = start.text().length() + 1;
        int indentation = continuation.length() - rest.length();
        pieces.add(new Line.Piece(offsetInJoinedText, rowNumber, indentation));
        return new Line(start.file(), start.text() + " " + rest, pieces);
    }
}
