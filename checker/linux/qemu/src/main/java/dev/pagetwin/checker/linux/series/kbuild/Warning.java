package dev.pagetwin.checker.linux.series.kbuild;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * A compiler warning. {@code object} is the first that gave it, {@code text} is gcc's line, and {@code code} the quoted
 * source line, or empty.
 */
public record Warning(String object, String text, String code) {
    /** Group 2 is the code in a next line such as "12 | int x;". */
    private static final Pattern PRINTED = Pattern.compile("(?m)^(\\S+: warning: .*)(?:\n *\\d+ \\|(.*))?");

    static List<Warning> parseAll(String object, String output) {
        return PRINTED.matcher(output.replace('\t', ' '))
                .results()
                .map(match -> {
                    String code = match.group(2);
                    return new Warning(object, String.valueOf(match.group(1)), code == null ? "" : code.strip());
                })
                .toList();
    }

    String toCacheLine() {
        return String.join("\t", object, text, code);
    }

    static List<Warning> read(Path file) throws IOException {
        return StateFiles.read(file)
                .lines()
                .map(line -> line.split("\t", 3))
                .map(fields -> new Warning(fields[0], fields[1], fields[2]))
                .toList();
    }

    /**
     * Each warning in {@code before} cancels one in {@code after}. Line and column are ignored, since a patch moves
     * lines.
     */
    static List<Warning> added(List<Warning> before, List<Warning> after) {
        List<Warning> added = new ArrayList<>(after);
        List<Warning> unmatched = new ArrayList<>();
        Set<String> seenTexts = new HashSet<>();
        // First cancel the warnings that also quote the same code. A repeated old warning counts only once.
        for (Warning old : before) {
            boolean isFirstOccurrence = seenTexts.add(old.text);
            if (isFirstOccurrence) {
                boolean cancelled = removeFirst(
                        added, warning -> warning.equalsIgnoringPosition(old) && warning.code.equals(old.code));
                if (!cancelled) {
                    unmatched.add(old);
                }
            }
        }
        // Each remaining old warning may cancel a warning that quotes other code.
        unmatched.forEach(old -> removeFirst(added, old::equalsIgnoringPosition));
        return added;
    }

    private static boolean removeFirst(List<Warning> warnings, Predicate<Warning> test) {
        for (int i = 0; i < warnings.size(); i++) {
            if (test.test(warnings.get(i))) {
                warnings.remove(i);
                return true;
            }
        }
        return false;
    }

    private boolean equalsIgnoringPosition(Warning other) {
        // The pattern matches a position such as ":12:6: ".
        return text.replaceFirst(":[\\d:]+ ", "").equals(other.text.replaceFirst(":[\\d:]+ ", ""));
    }
}
