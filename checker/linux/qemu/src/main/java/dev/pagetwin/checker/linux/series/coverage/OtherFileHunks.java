package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.series.coverage.HunkProbes.ProbedLine;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The probes of a changed file that is neither C nor assembly. A Makefile's line has run if any code of its objects
 * has. Rust and device trees count as not built. Other files have no lines that count.
 */
final class OtherFileHunks {
    private static final Pattern MAKEFILE = Pattern.compile("(.*/)?(Makefile|Kbuild)");
    private static final Pattern HAS_HASH_COMMENTS = Pattern.compile("(.*/)?(Makefile|Kbuild|Kconfig)[^/]*");
    private static final Pattern RUST_OR_DEVICE_TREE = Pattern.compile(".*\\.(rs|dts[io]?)");
    private static final Pattern OBJECT_OR_DIRECTORY = Pattern.compile("[\\w/-]+(\\.o\\b|/(?=\\s|$))");

    private static final String TAB = " ".repeat(8);

    private final Series.FileChange change;
    private final CompiledCode compiledCode;
    /** With comments and help texts blanked. */
    private final List<String> before;

    private final List<String> after;

    OtherFileHunks(Series.FileChange change, CompiledCode compiledCode) {
        this.change = change;
        this.compiledCode = compiledCode;
        this.before = withoutCommentsAndHelp(change.path(), change.before());
        this.after = withoutCommentsAndHelp(change.path(), change.after());
    }

    boolean changesCode() {
        return change.hunks().stream().anyMatch(this::changesWords);
    }

    List<HunkProbes> hunks() {
        return change.hunks().stream().map(this::probesOf).toList();
    }

    private HunkProbes probesOf(Series.Hunk hunk) {
        if (!changesWords(hunk)) {
            return HunkProbes.withoutCode(change, hunk);
        }
        boolean fileIsDeleted = change.after().isEmpty();
        if (RUST_OR_DEVICE_TREE.matcher(change.path()).matches() && !fileIsDeleted) {
            return asOneUnbuiltLine(hunk);
        }
        if (!MAKEFILE.matcher(change.path()).matches()) {
            return HunkProbes.withoutCode(change, hunk);
        }
        List<ProbedLine> probedLines = new ArrayList<>();
        for (int line = hunk.newFirst(); line <= hunk.newLast(); line++) {
            Probe probe = probeOfMakefileLine(after.get(line - 1), oldWords(hunk));
            if (!probe.equals(Probe.NOTHING_TO_RUN)) {
                probedLines.add(new ProbedLine(line, probe, /* folded= */ false));
            }
        }
        return new HunkProbes(change, hunk, probedLines, /* onlyDeletes= */ false);
    }

    /** pagetwin builds neither Rust nor device trees, so a whole hunk of them counts as one line that is not built. */
    private HunkProbes asOneUnbuiltLine(Series.Hunk hunk) {
        // A diff gives 0 as the start if the hunk deletes the top of the file.
        int reportedLine = Math.max(1, hunk.newStart());
        ProbedLine notBuilt = new ProbedLine(reportedLine, Probe.FILE_NOT_BUILT, /* folded= */ false);
        return HunkProbes.ofStandInLine(change, hunk, notBuilt);
    }

    /** The code of the line's new object files, or else of all of them, or else of the whole directory. */
    private Probe probeOfMakefileLine(String line, List<String> oldWords) {
        String directory = change.path().substring(0, change.path().lastIndexOf('/') + 1);
        List<String> namedObjects = OBJECT_OR_DIRECTORY
                .matcher(line)
                .results()
                .map(match -> match.group())
                .toList();
        if (namedObjects.isEmpty() && line.matches("(?i).*flags.*")) {
            return compiledCode.probeOfFiles(path -> path.startsWith(directory));
        }
        List<String> addedObjects =
                namedObjects.stream().filter(name -> !oldWords.contains(name)).toList();
        List<String> counted = addedObjects.isEmpty() ? namedObjects : addedObjects;
        return Probe.union(counted.stream().map(name -> probeOfObject(directory, name)));
    }

    private Probe probeOfObject(String directory, String name) {
        String withoutFlagsPrefix = name.replaceFirst("^[A-Z_]+_", "");
        // "rmap.o" becomes "rmap.", so that it matches both rmap.c and rmap.S.
        String pathPrefix = directory + withoutFlagsPrefix.replaceFirst("o$", "");
        return compiledCode.probeOfFiles(path -> path.startsWith(pathPrefix));
    }

    private boolean changesWords(Series.Hunk hunk) {
        return !oldWords(hunk).equals(words(after.subList(hunk.newFirst() - 1, hunk.newLast())));
    }

    private List<String> oldWords(Series.Hunk hunk) {
        return words(before.subList(hunk.oldFirst() - 1, hunk.oldLast()));
    }

    private static List<String> words(List<String> lines) {
        return List.of(String.join(" ", lines).strip().split("\\s+"));
    }

    private static List<String> withoutCommentsAndHelp(String path, String text) {
        List<String> lines = List.of(text.replace("\t", TAB).split("\n", -1));
        if (path.contains("Kconfig")) {
            lines = withoutHelp(lines);
        }
        if (HAS_HASH_COMMENTS.matcher(path).matches()) {
            lines = lines.stream()
                    .map(line -> line.replaceFirst("(^|\\s)#.*", ""))
                    .toList();
        }
        return lines;
    }

    private static List<String> withoutHelp(List<String> lines) {
        List<String> result = new ArrayList<>();
        boolean inHelp = false;
        int keywordIndent = 0;
        for (String line : lines) {
            int indent = line.length() - line.stripLeading().length();
            boolean continuesHelp = inHelp && (line.isBlank() || indent > keywordIndent);
            if (!continuesHelp) {
                inHelp = line.strip().equals("help");
                keywordIndent = indent;
            }
            result.add(inHelp ? "" : line);
        }
        return result;
    }
}
