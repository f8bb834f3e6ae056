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
 * Collects the source code that the HTML page of a run ({@link CexPage}) shows. The page first passes its hints and the
 * places of the user's calls through {@link #splitIntoLinks}, which turns every source location, such as
 * {@code BySlot.java:21}, into a link. Then {@link #readExcerpts} returns the lines around those locations.
 */
final class SourceExcerpts {
    /** Matches {@code mm/Unuse.java:21}. Group 1 is the file, with any directories. Group 2 is the optional line. */
    private static final Pattern LOCATION = Pattern.compile("((?:[\\w-]+/)*[\\w$]+\\.java)(?::([0-9]{1,9}))?");

    /** How many lines are shown above and below a location. Together they fill about one screen. */
    private static final int CONTEXT_LINES = 20;

    /** If a location has no line number, this many lines from the top of its file are shown. */
    private static final int LINES_FROM_TOP = 200;

    /** The line of a location that names only a file. */
    private static final int NO_LINE = 0;

    /** A piece of a text: either a location with its file and line, or plain text, for which {@code file} is empty. */
    record Piece(String text, String file, int line) {
        static Piece plain(String text) {
            return new Piece(text, "", NO_LINE);
        }
    }

    /** A source line, and whether lines are left out before it. */
    record Line(int number, String text, boolean followsGap) {}

    /**
     * What is shown of a file.
     *
     * @param origin the note above the lines, which says from which path they were read
     */
    record Excerpt(String file, String origin, List<Line> lines) {
        /** An excerpt without lines, whose note says why there are none. */
        static Excerpt unavailable(String file, String why) {
            return new Excerpt(file, why, List.of());
        }
    }

    /** The implementation under test; null if it is not loaded. */
    private final @Nullable Design design;

    /** The lines that have been linked, by file. */
    private final Map<String, NavigableSet<Integer>> linesByFile = new LinkedHashMap<>();

    SourceExcerpts(@Nullable Design design) {
        this.design = design;
    }

    /** Splits a text into its locations and the rest, and remembers the locations. */
    List<Piece> splitIntoLinks(String text) {
        List<Piece> pieces = new ArrayList<>();
        int endOfPreviousLocation = 0;
        Matcher location = LOCATION.matcher(text);
        while (location.find()) {
            String file = String.valueOf(location.group(1)); // never null, but the nullness checker cannot tell
            String digits = location.group(2);
            int line = digits == null ? NO_LINE : Integer.parseInt(digits);
            linesByFile.computeIfAbsent(file, _ -> new TreeSet<>()).add(line);
            pieces.add(Piece.plain(text.substring(endOfPreviousLocation, location.start())));
            pieces.add(new Piece(location.group(), file, line));
            endOfPreviousLocation = location.end();
        }
        pieces.add(Piece.plain(text.substring(endOfPreviousLocation)));
        return pieces;
    }

    /** An excerpt of each file that has been linked. */
    List<Excerpt> readExcerpts() {
        List<Excerpt> excerpts = new ArrayList<>();
        linesByFile.forEach((file, linkedLines) -> excerpts.add(excerpt(file, linkedLines)));
        return excerpts;
    }

    /** The lines to show of one file. {@code linkedLines} are the line numbers of the file's locations. */
    private Excerpt excerpt(String file, NavigableSet<Integer> linkedLines) {
        DesignOrigin origin = design == null ? DesignOrigin.BUILT_IN : design.origin();
        Path path = origin.findSource(file);
        if (path == null) {
            return Excerpt.unavailable(file, "Found no " + file + " near the class path or the working directory.");
        }
        List<String> text;
        try {
            text = new String(Files.readAllBytes(path), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (IOException e) {
            return Excerpt.unavailable(file, path + " cannot be read: " + Output.reason(e));
        }
        if (linkedLines.last() > text.size()) {
            // The source has changed since it was compiled.
            return Excerpt.unavailable(file, path + " has no line " + linkedLines.last() + ". Compile it again.");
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
        boolean isNearLocation = linkedLines.stream().anyMatch(linked -> Math.abs(linked - number) <= CONTEXT_LINES);
        boolean isWholeFileLinked = linkedLines.contains(NO_LINE);
        return isNearLocation || (isWholeFileLinked && number <= LINES_FROM_TOP);
    }
}
