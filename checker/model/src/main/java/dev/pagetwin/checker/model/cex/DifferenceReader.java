package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.Difference;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses the indented lines of a counterexample that list how the implementation differs from the specification. Each
 * has three columns, separated by two or more spaces: the place in the state, and the value on each side.
 *
 * <pre>
 *   mm A / vma v0 / mte   spec yes   impl no
 * </pre>
 */
final class DifferenceReader {
    private DifferenceReader() {}

    static List<Difference> readDifferences(LineCursor lines) throws CexException {
        List<Difference> differences = new ArrayList<>();
        while (lines.nextStartsWith(" ")) {
            differences.add(parseDifference(lines.next("a difference")));
        }
        return differences;
    }

    private static Difference parseDifference(Line line) throws CexException {
        List<Word> columns = line.columns();
        String path = parseColumn(columns.get(0), "a place", CexLimits.MAX_PATH_LENGTH);
        String spec = parseLabelledValue(columns, 1, "spec", line);
        String impl = parseLabelledValue(columns, 2, "impl", line);
        if (columns.size() > 3) {
            throw columns.get(3).unexpected("the end of the line");
        }
        return new Difference(path, spec, impl);
    }

    private static String parseLabelledValue(List<Word> columns, int index, String side, Line line)
            throws CexException {
        Word word = index < columns.size() ? columns.get(index) : line.endOfLine();
        if (!word.text().startsWith(side + " ")) {
            throw word.unexpected("two spaces, " + side + " and a value");
        }
        return parseColumn(word.suffixFrom(side.length() + 1), "a value", CexLimits.MAX_DIFFERENCE_VALUE_LENGTH);
    }

    private static String parseColumn(Word word, String expected, int longest) throws CexException {
        if (!CexTextRules.isAscii(word.text())) {
            throw word.unexpected(expected + " in ASCII");
        }
        if (word.text().length() > longest) {
            throw word.unexpected(word.text().length() + " characters", "at most " + longest);
        }
        return word.text();
    }
}
