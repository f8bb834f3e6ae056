package dev.pagetwin.checker.common.text;

import java.util.ArrayList;
import java.util.List;

/** Breaks text into lines of at most {@value #WIDTH} characters. */
public final class Wrap {
    public static final int WIDTH = 80;

    /** If a long prefix leaves less room than this, the line exceeds the width instead. */
    private static final int MIN_ROOM = 16;

    private Wrap() {}

    /** The first line begins with the prefix, and later lines are indented by its length. */
    public static List<String> words(String prefix, String text) {
        return words(prefix, text, WIDTH);
    }

    public static List<String> words(String prefix, String text, int width) {
        return pieces(prefix, List.of(text.split(" ")), " ", width);
    }

    /**
     * Wraps between pieces, which {@code gap} separates. Splits a piece only if it is too long for a line of its own.
     */
    public static List<String> pieces(String prefix, List<String> pieces, String gap) {
        return pieces(prefix, pieces, gap, WIDTH);
    }

    public static List<String> pieces(String prefix, List<String> pieces, String gap, int width) {
        String indent = " ".repeat(prefix.length());
        int room = Math.max(MIN_ROOM, width - indent.length());
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder();
        for (String piece : pieces) {
            for (String part : splitToFit(piece, room)) {
                if (line.length() > 0 && line.length() + gap.length() + part.length() > room) {
                    lines.add(line.toString());
                    line.setLength(0);
                }
                line.append(line.length() == 0 ? "" : gap).append(part);
            }
        }
        lines.add(line.toString());
        List<String> indented = new ArrayList<>();
        for (String wrapped : lines) {
            indented.add(((indented.isEmpty() ? prefix : indent) + wrapped).stripTrailing());
        }
        return indented;
    }

    /** Splits a piece into parts that fit: at a space if possible, else after a '|' or a comma, else anywhere. */
    private static List<String> splitToFit(String piece, int room) {
        List<String> parts = new ArrayList<>();
        String rest = piece;
        while (rest.length() > room) {
            int space = rest.lastIndexOf(' ', room);
            int separator = Math.max(rest.lastIndexOf('|', room - 1), rest.lastIndexOf(',', room - 1));
            int end;
            if (space > 0) {
                end = space;
            } else if (separator > 0) {
                end = separator + 1;
            } else {
                end = room;
            }
            parts.add(rest.substring(0, end));
            rest = rest.substring(end).strip();
        }
        parts.add(rest);
        return parts;
    }
}
