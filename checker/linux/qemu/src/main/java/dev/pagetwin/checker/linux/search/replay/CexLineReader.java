package dev.pagetwin.checker.linux.search.replay;

import java.util.List;

/**
 * Reads a counterexample file by lines, such as the field {@code pagesize 4096}. After an
 * {@link IllegalArgumentException}, {@link #lineNumber} tells the faulty line.
 */
final class CexLineReader {
    private final List<String> lines;

    private int linesRead;

    CexLineReader(List<String> lines) {
        this.lines = lines;
    }

    /** The number of the line that was read last, counted from 1. */
    int lineNumber() {
        return linesRead;
    }

    boolean isAtEndOfFile() {
        return linesRead >= lines.size();
    }

    /** After the last line, returns words that suit an error message. */
    String peek() {
        return isAtEndOfFile() ? "the end of the file" : lines.get(linesRead);
    }

    String readLine() {
        String line = peek();
        linesRead++;
        return line;
    }

    String readLineStartingWith(String start) {
        String line = readLine();
        if (!line.equals(start) && !line.startsWith(start + " ")) {
            throw new IllegalArgumentException("found " + line + ", expected " + start);
        }
        return line;
    }

    String readField(String key) {
        return readLineStartingWith(key).substring(key.length()).strip();
    }

    int readNumberField(String key, int max) {
        String text = readField(key);
        if (!text.matches("\\d{1,9}") || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException("found " + text + ", expected 0 to " + max);
        }
        return Integer.parseInt(text);
    }

    /** Returns the exception for an error in an earlier line, and makes {@link #lineNumber} tell that line. */
    IllegalArgumentException errorAt(int faultyLine, String message) {
        linesRead = faultyLine;
        return new IllegalArgumentException(message);
    }
}
