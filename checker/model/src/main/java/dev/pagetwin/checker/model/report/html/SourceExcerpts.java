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
 * Finds the source code that the HTML page of a run ({@link CexPage}) shows. A <em>place</em> is a source location such
 * as {@code BySlot.java:21}. The page first passes each of its texts through {@link #splitIntoLinks}, which turns every
 * place into a link. Then {@link #readExcerpts} finds the files, and returns the lines around those places.
 */
final class SourceExcerpts {
    /** Matches {@code mm/Unuse.java:21}. Group 1 is the file, with any directories. Group 2 is the optional line. */
    private static final Pattern PLACE = Pattern.compile("((?:[\\w-]+/)*[\\w$]+\\.java)(?::([0-9]{1,9}))?");

    /** How many lines are shown above and below a place. Together they fill about one screen. */
    private static final int CONTEXT_LINES = 20;

    /** If a place has no line number, this many lines from the top of its file are shown. */
    private static final int LINES_FROM_TOP = 200;

    /**
     * How many parent directories the search for a project's root tries. With Gradle, the class path has
     * {@code build/classes/java/main}, which is four levels below the root.
     */
    private static final int LEVELS_UP = 4;

    /** The line of a place that names only a file. */
    private static final int NO_LINE = 0;

    /** Where a project may keep its sources. */
    private static final List<String> SOURCE_ROOTS = List.of("", "src/main/java", "src/test/java", "src");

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
        int end = 0; // of the previous place
        Matcher place = PLACE.matcher(text);
        while (place.find()) {
            String file = String.valueOf(place.group(1));
            String digits = place.group(2);
            int line = digits == null ? NO_LINE : Integer.parseInt(digits);
            linesByFile.computeIfAbsent(file, name -> new TreeSet<>()).add(line);
            pieces.add(Piece.plain(text.substring(end, place.start())));
            pieces.add(new Piece(place.group(), file, line));
            end = place.end();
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

    /** The lines to show of one file. {@code linkedLines} are the line numbers of the file's places. */
    private Excerpt excerpt(String file, NavigableSet<Integer> linkedLines) {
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
        if (linkedLines.last() > text.size()) {
            // The source has changed since it was compiled.
            return new Excerpt(file, path + " has no line " + linkedLines.last() + ". Compile it again.", List.of());
        }
        List<Line> lines = new ArrayList<>();
        int previous = 0;
        for (int number = 1; number <= text.size(); number++) {
            boolean isNearPlace = !linkedLines
                    .subSet(number - CONTEXT_LINES, number + CONTEXT_LINES + 1)
                    .isEmpty();
            boolean isInShownTop = linkedLines.contains(NO_LINE) && number <= LINES_FROM_TOP;
            if (isNearPlace || isInShownTop) {
                lines.add(new Line(
                        number, text.get(number - 1).replace("\t", "    "), /* followsGap= */ number > previous + 1));
                previous = number;
            }
        }
        return new Excerpt(file, path.toString(), lines);
    }

    /**
     * Looks for a source file; null if it is not found.
     *
     * <p>A file that the user wrote is known only by its bare name, from a stack frame. The directories from which the
     * design was compiled are tried first. If that fails, the root of the user's project is guessed: each class path
     * entry and the working directory are tried, each with its parents. {@link #findIn} searches below each guess.
     *
     * <p>For one of pagetwin's own files, the guesses are pagetwin's directory and the working directory, again with
     * their parents.
     */
    private @Nullable Path find(String file) {
        List<Path> startDirectories = new ArrayList<>();
        // The packages of the design's classes and their superclasses, as directories such as "com/example".
        Set<String> packages = new LinkedHashSet<>();
        DesignOrigin origin = design == null ? DesignOrigin.BUILT_IN : design.origin();
        // Only a user's design has classes that were loaded at run time. Only pagetwin's own files have a '/'.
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

    /** Tries {@code project/root/package/file} for each package and each of the {@link #SOURCE_ROOTS}. */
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
