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
 * Collects the source that a {@link CexPage} shows. {@link #splitIntoLinks} turns locations such as
 * {@code BySlot.java:21} into links, and {@link #readExcerpts} then returns the lines around them.
 */
final class SourceExcerpts {
    /** Matches {@code mm/Unuse.java:21}. Group 1 is the file, and group 2 the optional line. */
    private static final Pattern LOCATION = Pattern.compile("((?:[\\w-]+/)*[\\w$]+\\.java)(?::([0-9]{1,9}))?");

    /** The lines above and below a location, which together fill about one screen. */
    private static final int CONTEXT_LINES = 20;

    /** If a location has no line number, this many lines from the top of its file are shown. */
    private static final int LINES_FROM_TOP = 200;

    private static final int NO_LINE = 0;

    /** A location, or plain text if {@code file} is empty. */
    record Piece(String text, String file, int line) {
        static Piece plain(String text) {
            return new Piece(text, "", NO_LINE);
        }
    }

    record Line(int number, String text, boolean followsGap) {}

    record Excerpt(String file, String origin, List<Line> lines) {
        static Excerpt unavailable(String file, String why) {
            return new Excerpt(file, why, List.of());
        }
    }

    private final @Nullable Design design;

    private final Map<String, NavigableSet<Integer>> linesByFile = new LinkedHashMap<>();

    SourceExcerpts(@Nullable Design design) {
        this.design = design;
    }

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

    List<Excerpt> readExcerpts() {
        List<Excerpt> excerpts = new ArrayList<>();
        linesByFile.forEach((file, linkedLines) -> excerpts.add(excerpt(file, linkedLines)));
        return excerpts;
    }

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
