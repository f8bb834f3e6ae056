package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.code.DesignOrigin;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Collects the source code that the HTML page of a run ({@link CexPage}) shows. A <em>place</em> is a source location
 * such as {@code BySlot.java:21}. The page first passes each of its texts through {@link #splitIntoLinks}, which turns
 * every place into a link. Then {@link #readExcerpts} returns the lines around those places.
 */
final class SourceExcerpts {
    /** Matches {@code mm/Unuse.java:21}. Group 1 is the file, with any directories. Group 2 is the optional line. */
    private static final Pattern PLACE = Pattern.compile("((?:[\\w-]+/)*[\\w$]+\\.java)(?::([0-9]{1,9}))?");

    /** How many lines are shown above and below a place. Together they fill about one screen. */
    private static final int CONTEXT_LINES = 20;

    /** If a place has no line number, this many lines from the top of its file are shown. */
    private static final int LINES_FROM_TOP = 200;

    /** The line of a place that names only a file. */
    private static final int NO_LINE = 0;

    /** A piece of a text: either a place with its file and line, or plain text, for which {@code file} is empty. */
    record Piece(String text, String file, int line) {
        static Piece plain(String text) {
            return new Piece(text, "", NO_LINE);
        }
    }

    /** A source line, and whether lines are left out before it. */
    record Line(int number, String text, boolean followsGap) {}

    /** What is shown of a file. {@code origin} is the file's path, or a message that says why no lines can be shown. */
    record Excerpt(String file, String origin, List<Line> lines) {}

    /** The implementation under test; null if it is not loaded. */
    private final @Nullable Design design;

    /** The lines that have been linked, by file. */
    private final Map<String, NavigableSet<Integer>> linesByFile = new LinkedHashMap<>();

    SourceExcerpts(@Nullable Design design) {
        this.design = design;
    }

    /** Splits a text into its places and the rest, and remembers the places. */
    List<Piece> splitIntoLinks(String text) {
        List<Piece> pieces = new ArrayList<>();
        int endOfPreviousPlace = 0;
        Matcher place = PLACE.matcher(text);
        while (place.find()) {
            String file = String.valueOf(place.group(1));
            String digits = place.group(2);
            int line = digits == null ? NO_LINE : Integer.parseInt(digits);
            linesByFile.computeIfAbsent(file, name -> new TreeSet<>()).add(line);
            pieces.add(Piece.plain(text.substring(endOfPreviousPlace, place.start())));
            pieces.add(new Piece(place.group(), file, line));
            endOfPreviousPlace = place.end();
        }
        pieces.add(Piece.plain(text.substring(endOfPreviousPlace)));
        return pieces;
    }

    /** An excerpt of each file that has been linked. */
    List<Excerpt> readExcerpts() {
        List<Excerpt> excerpts = new ArrayList<>();
        linesByFile.forEach((file, linkedLines) -> excerpts.add(excerpt(file, linkedLines)));
        return excerpts;
    }

    /** The lines to show of one file. {@code linkedLines} are the line numbers of the file's places. */
    private Excerpt excerpt(String file, NavigableSet<Integer> linkedLines) {
        Path path = SourceFileSearch.find(file, design == null ? DesignOrigin.BUILT_IN : design.origin());
        if (path == null) {
            return new Excerpt(file, "Found no " + file + " near the class path or the working directory.", List.of());
        }
        List<String> text;
        try {
            text = new String(Files.readAllBytes(path), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            return new Excerpt(file, path + " cannot be read: " + Output.reason(e), List.of());
        }
        if (linkedLines.last() > text.size()) {
            // The source has changed since it was compiled.
            return new Excerpt(file, path + " has no line " + linkedLines.last() + ". Compile it again.", List.of());
        }
        return new Excerpt(file, path.toString(), selectLines(text, linkedLines));
    }

    private static List<Line> selectLines(List<String> text, NavigableSet<Integer> linkedLines) {
        List<Line> lines = new ArrayList<>();
        int previous = 0;
        for (int number = 1; number <= text.size(); number++) {
            if (isShown(number, linkedLines)) {
                String withoutTabs = text.get(number - 1).replace("\t", "    ");
                lines.add(new Line(number, withoutTabs, /* followsGap= */ number > previous + 1));
                previous = number;
            }
        }
        return lines;
    }

    private static boolean isShown(int number, NavigableSet<Integer> linkedLines) {
        boolean isNearPlace = linkedLines.stream().anyMatch(linked -> Math.abs(linked - number) <= CONTEXT_LINES);
        boolean isWholeFileLinked = linkedLines.contains(NO_LINE);
        return isNearPlace || (isWholeFileLinked && number <= LINES_FROM_TOP);
    }
}
