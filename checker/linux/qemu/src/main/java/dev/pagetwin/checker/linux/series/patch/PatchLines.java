package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The lines of a patch, each with its newline and one character for each byte, and {@link DiffParser}'s position in
 * them. Lines before the first and after the last are empty strings.
 */
final class PatchLines {
    static final int UNKNOWN_LINE_NUMBER = 0;

    private final List<String> lines;

    private final int firstLine;

    private int position;

    PatchLines(String text, int firstLine) {
        this.firstLine = firstLine;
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

    boolean anyRemainingStartsWith(Pattern pattern) {
        return lines.stream()
                .skip(position)
                .anyMatch(line -> pattern.matcher(line).lookingAt());
    }

    void replaceCurrent(String line) {
        lines.set(position, line);
    }

    void removeIndentFromBlock(String indent) {
        for (int i = position; i < lines.size() && (line(i).startsWith(indent) || line(i).isBlank()); i++) {
            lines.set(i, line(i).replaceFirst("^" + indent, ""));
        }
    }

    BadInput unexpected(String expected) {
        String where = firstLine == UNKNOWN_LINE_NUMBER ? "" : "line " + (firstLine + position) + ": ";
        String found = position < lines.size()
                ? "'" + Output.oneLine(Git.decodeUtf8(current())) + "'"
                : "the end of the patch";
        return new BadInput(where + "found " + found + ", expected " + expected);
    }
}
