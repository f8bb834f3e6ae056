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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Supplies the source pane of a {@link CexPage}. The page passes each of its texts through {@link #splitIntoLinks},
 * which turns every <em>place</em> in it, such as {@code BySlot.java:21}, into a link. In the end,
 * {@link #readExcerpts} finds the files and returns the lines around those places.
 */
final class SourceExcerpts {
    /** A Java file, perhaps with directories (group 1), and perhaps a line (group 2). */
    private static final Pattern PLACE = Pattern.compile("((?:[\\w-]+/)*[\\w$]+\\.java)(?::([0-9]{1,9}))?");

    /** The lines on each side of a place: together about one screen. */
    private static final int CONTEXT_LINES = 20;

    /** The lines that are shown of a file which is named without a line. */
    private static final int LINES_OF_WHOLE_FILE = 200;

    /**
     * How many parents of a class path entry are tried. Gradle's {@code build/classes/java/main} is this far below its
     * project.
     */
    private static final int LEVELS_UP = 4;

    /** The line of a place that names only a file. */
    private static final int NO_LINE = 0;

    /** Where a project may keep its sources. */
    private static final List<String> SOURCE_ROOTS = List.of("", "src/main/java", "src/test/java", "src");

    /** A piece of text. If it is a place, it has that place's file and line. Otherwise its file is empty. */
    record Piece(String text, String file, int line) {
        static Piece plain(String text) {
            return new Piece(text, "", NO_LINE);
        }
    }

    /** A source line, and whether lines are left out before it. */
    record Line(int number, String text, boolean followsGap) {}

    /** What is shown of a file. {@code origin} is the file's path, or a message that says why no lines can be shown. */
    record Excerpt(String file, String origin, List<Line> lines) {}

    private final @Nullable Design design;

    /** The lines that have been linked, by file. */
    private final Map<String, NavigableSet<Integer>> linesByFile = new LinkedHashMap<>();

    SourceExcerpts(@Nullable Design design) {
        this.design = design;
    }

    /** Splits a text into its places and the rest, and remembers the places. */
    List<Piece> splitIntoLinks(String text) {
        List<Piece> pieces = new ArrayList<>();
        int end = 0;
        for (Matcher place = PLACE.matcher(text); place.find(); end = place.end()) {
            String file = String.valueOf(place.group(1));
            String digits = place.group(2);
            int line = digits == null ? NO_LINE : Integer.parseInt(digits);
            linesByFile.computeIfAbsent(file, name -> new TreeSet<>()).add(line);
            pieces.add(Piece.plain(text.substring(end, place.start())));
            pieces.add(new Piece(place.group(), file, line));
        }
        pieces.add(Piece.plain(text.substring(end)));
        return pieces;
    }

    /** An excerpt of each file that has been linked. */
    List<Excerpt> readExcerpts() {
        List<Excerpt> excerpts = new ArrayList<>();
        linesByFile.forEach((file, places) -> excerpts.add(excerpt(file, places)));
        return excerpts;
    }

    private Excerpt excerpt(String file, NavigableSet<Integer> places) {
        Path path = find(file);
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
        if (places.last() > text.size()) {
            return new Excerpt(file, path + " has no line " + places.last() + ". Compile it again.", List.of());
        }
        List<Line> lines = new ArrayList<>();
        int previous = 0;
        for (int number = 1; number <= text.size(); number++) {
            boolean isNear = !places.subSet(number - CONTEXT_LINES, number + CONTEXT_LINES + 1)
                    .isEmpty();
            boolean isInOpening = places.contains(NO_LINE) && number <= LINES_OF_WHOLE_FILE;
            if (isNear || isInOpening) {
                lines.add(new Line(
                        number, text.get(number - 1).replace("\t", "    "), /* followsGap= */ number > previous + 1));
                previous = number;
            }
        }
        return new Excerpt(file, path.toString(), lines);
    }

    /**
     * Looks for a source file; null if it is not found. A stack frame has only the file's name, so for a user's design
     * this tries:
     *
     * <ol>
     *   <li>the directories from which the design was compiled;
     *   <li>each entry of its class path, the working directory, and their parents. Below each of these, it tries every
     *       combination of one of the {@link #SOURCE_ROOTS} and a package of the design's classes.
     * </ol>
     *
     * <p>A file of pagetwin is looked for in the same way, starting from the checkout.
     */
    private @Nullable Path find(String file) {
        List<Path> startDirectories = new ArrayList<>();
        Set<String> packages = new LinkedHashSet<>();
        DesignOrigin origin = design == null ? DesignOrigin.BUILT_IN : design.origin();
        // A file of pagetwin is named with its directories, and a built-in design has no loaded classes.
        boolean isFileOfUsersDesign = !origin.classes().isEmpty() && !file.contains("/");
        if (isFileOfUsersDesign) {
            for (Path directory : origin.sourceDirectories()) {
                if (Files.isRegularFile(directory.resolve(file))) {
                    return directory.resolve(file);
                }
            }
            startDirectories.addAll(origin.classpath());
            for (Class<?> loaded : origin.classes()) {
                for (Class<?> type = loaded; type != null; type = type.getSuperclass()) {
                    packages.add(type.getPackageName().replace('.', '/'));
                }
            }
        } else {
            startDirectories.add(Path.of(System.getProperty("pagetwin.root", "")));
        }
        // Always try the working directory, and the default package.
        startDirectories.add(Path.of(""));
        packages.add("");
        for (Path start : startDirectories) {
            Path directory = start.toAbsolutePath().normalize();
            for (int level = 0; level <= LEVELS_UP && directory != null; level++) {
                Path found = findIn(directory, packages, file);
                if (found != null) {
                    return found;
                }
                directory = directory.getParent();
            }
        }
        return null;
    }

    private static @Nullable Path findIn(Path project, Set<String> packages, String file) {
        for (String packageDirectory : packages) {
            for (String root : SOURCE_ROOTS) {
                Path candidate = project.resolve(root).resolve(packageDirectory).resolve(file);
                if (Files.isRegularFile(candidate)) {
                    return candidate;
                }
            }
        }
        return null;
    }
}
