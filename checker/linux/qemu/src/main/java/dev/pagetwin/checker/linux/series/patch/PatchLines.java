package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The lines of a patch, with the position that {@link DiffParser} has reached. Each line includes its newline. Before
 * the first line and after the last, all lines are empty strings.
 */
final class PatchLines {
    static final int UNKNOWN_LINE_NUMBER = 0;

    /** The lines of the text. Each character stands for one byte, which {@link Git#decodeUtf8} decodes for messages. */
    private final List<String> lines;

    /** The number of the text's first line in the user's file, or {@link #UNKNOWN_LINE_NUMBER}. */
    private final int firstLine;

    /** The index of the current line. */
    private int position;

    PatchLines(String text, int firstLine) {
        this.firstLine = firstLine;
        // Split after each newline, so that the lines keep it.
        this.lines = new ArrayList<>(List.of(text.split("(?<=\n)")));
    }

    boolean hasCurrent() {
        return position < lines.size();
    }

    void advance() {
        position++;
    }

    String current() {
        return line(position);
    }

    String previous() {
        return line(position - 1);
    }

    String next() {
        return line(position + 1);
    }

    private String line(int index) {
        return index >= 0 && index < lines.size() ? lines.get(index) : "";
    }

    boolean currentStartsWith(Pattern pattern) {
        return pattern.matcher(current()).lookingAt();
    }

    /** Whether the current line or any later one starts with a match. */
    boolean anyRemainingStartsWith(Pattern pattern) {
        return lines.stream()
                .skip(position)
                .anyMatch(line -> pattern.matcher(line).lookingAt());
    }

    void replaceCurrent(String line) {
        lines.set(position, line);
    }

    /** Removes {@code indent} from the current line and the following lines. Stops at a non-blank line without it. */
    void removeIndentFromBlock(String indent) {
        for (int i = position; i < lines.size() && (line(i).startsWith(indent) || line(i).isBlank()); i++) {
            lines.set(i, line(i).replaceFirst("^" + indent, ""));
        }
    }

    /** Returns the error for finding the current line where something else was expected. */
    BadInput unexpected(String expected) {
        String where = firstLine == UNKNOWN_LINE_NUMBER ? "" : "line " + (firstLine + position) + ": ";
        String found = position < lines.size()
                ? "'" + Output.oneLine(Git.decodeUtf8(current())) + "'"
                : "the end of the patch";
        return new BadInput(where + "found " + found + ", expected " + expected);
    }
}
