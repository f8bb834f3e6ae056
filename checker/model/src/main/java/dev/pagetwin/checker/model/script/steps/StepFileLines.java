package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.OldSteps;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Splits the text of a {@link StepFile} into the lines that are parsed. One such {@link Line} may be wrapped over
 * several rows of the file. It then has one <em>piece</em> for each row, so that an error can name the right row.
 */
final class StepFileLines {
    /** The line before and after the steps of a counterexample. */
    private static final String SEPARATOR = "---";

    /** The rest of a wrapped line is indented, and begins with an argument or the result. */
    private static final Pattern CONTINUATION = Pattern.compile(" +[a-z]*=");

    private StepFileLines() {}

    /**
     * The lines that are not blank, without their comments. Wrapped lines are joined, and a counterexample's footer is
     * left out.
     */
    static List<Line> read(String name, byte[] bytes) {
        List<Line> lines = new ArrayList<>();
        int number = 0;
        for (String row : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
            number++;
            String withoutComment = row.split("#", 2)[0];
            String text =
                    CexTextRules.printable(withoutComment.replace('\t', ' ').stripTrailing());
            // A separator after the first step starts the footer. A separator before the first step is skipped.
            if (text.equals(SEPARATOR) && !lines.stream().allMatch(StepFileLines::isSetting)) {
                break;
            }
            if (text.isEmpty() || text.equals(SEPARATOR)) {
                continue;
            }
            if (!lines.isEmpty() && CONTINUATION.matcher(text).lookingAt()) {
                Line wrappedLine = lines.remove(lines.size() - 1);
                lines.add(joined(wrappedLine, text, number));
            } else {
                Line.Piece wholeRow = new Line.Piece(/* offset= */ 0, number, /* charactersBefore= */ 0);
                lines.add(new Line(name, text, List.of(wholeRow)));
            }
        }
        // Accept the spellings of earlier versions.
        return lines.stream().map(OldSteps::inCurrentSyntax).toList();
    }

    private static boolean isSetting(Line line) {
        return StepSettings.KEYWORDS.contains(line.words().next().text());
    }

    /** Appends a continuation to its line. The new piece records its line number and column, for error messages. */
    private static Line joined(Line start, String continuation, int number) {
        String rest = continuation.stripLeading();
        List<Line.Piece> pieces = new ArrayList<>(start.pieces());
        int offsetInJoinedText = start.text().length() + 1;
        int indentation = continuation.length() - rest.length();
        pieces.add(new Line.Piece(offsetInJoinedText, number, indentation));
        return new Line(start.file(), start.text() + " " + rest, pieces);
    }
}
