package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Separates a {@link Diff} from the prose around it. GNU patch skips whatever it does not recognise, so a damaged diff
 * would be tested with only some of its changes. This parser refuses prose that is evidently the remains of a diff.
 */
final class DiffParser {
    static final String CONTEXT_HUNK = "\\*\\*\\* \\d+(,\\d+)? \\*\\*\\*\\*";

    private static final Pattern HUNK = Pattern.compile("@@ -\\d{1,9}(,\\d{1,9})? \\+\\d{1,9}(,\\d{1,9})? @@");

    /** A hunk header, intact or not. The {@code @@} lines of a Coccinelle script have no ranges. */
    private static final Pattern HUNK_REMAINS = Pattern.compile("@+ *[-+]?\\d+[, ].*\\d|@@+ *-|[-+\\d, ]*\\d @@");

    private static final Pattern GIT_METADATA = Pattern.compile(
            "(old|new|new file|deleted file) mode |(rename|copy) (from|to) |(dis)?similarity index |index ");

    /** An index line for a change of contents: neither side is git's empty blob, by SHA-1 or SHA-256. */
    private static final Pattern CONTENT_INDEX = Pattern.compile("index (?!.*\\b(e69de29|473a0f4))");

    private static final Pattern CONTENT_START =
            Pattern.compile("--- |\\+\\+\\+ |Index: |GIT binary patch|Binary files ");
    private static final Pattern FILE_HEADER = Pattern.compile("Index: |diff |--- |\\+\\+\\+ ");
    private static final Pattern NEW_FILE_HEADER = Pattern.compile("\\+\\+\\+ \\S*/");
    private static final Pattern ED_COMMAND = Pattern.compile("\\d+(,\\d+)?[acdi][\\d,]*\\s*$");

    /** The start of a signature, a MIME part or the description of another patch. */
    private static final Pattern END_OF_DIFF = Pattern.compile("--|From:? |Subject: |commit \\p{XDigit}{7}");

    /** The heading of an indented comparison with an earlier version, as git format-patch adds it. */
    private static final Pattern COMPARISON = Pattern.compile("(Interdiff|Range-diff)( against .*)?:\\s*$");

    private static final Pattern BULLET_OR_NAME = Pattern.compile("[-+] \\w|-\\p{Alpha}+\\s*$");

    /** A line of a diffstat whose path is neither shortened nor renamed. */
    private static final Pattern DIFFSTAT = Pattern.compile(" (\\w[\\w./-]*) +\\| +\\d+ [-+]+\\s*$");

    private static final String QUOTED = "\"([^\"\\\\]|\\\\[0-3tn\"\\\\])*+\"";
    private static final Pattern WORD = Pattern.compile(QUOTED + "|\\S+");

    /** A file's name in a header. Only a name that ends in a tab may hold spaces. */
    private static final Pattern NAME = Pattern.compile(QUOTED + "|\\S[^\t]*(?=\t)|\\S+");

    /** Where a line of prose stands, which decides what a leading plus or minus means. */
    private enum Place {
        /** In a commit message or a signature, which may hold anything. */
        MESSAGE,
        /** After a hunk, with no empty line in between. */
        NEXT_TO_HUNK,
        /** After a hunk and an empty line, where a mail's text may go on. */
        BELOW_HUNK
    }

    private final String original;
    private final int firstLine;
    private final List<String> lines;
    private final StringBuilder accepted = new StringBuilder();
    private final Set<String> paths = new TreeSet<>();
    private final List<String> strays = new ArrayList<>();

    /** The files that a diffstat names. */
    private final Set<String> announced = new TreeSet<>();

    private Place place = Place.MESSAGE;
    private boolean binary;
    private int position;

    DiffParser(String original, int firstLine) {
        this.original = original;
        this.firstLine = firstLine;
        this.lines = new ArrayList<>(List.of(original.split("(?<=\n)")));
    }

    Diff parse() {
        while (position < lines.size()) {
            unindent();
            if (current().startsWith("diff --git ")) {
                readGitHeader();
            } else if (startsWith(NEW_FILE_HEADER)
                    || current().startsWith("+++ ") && line(position + 1).startsWith("@@")) {
                readFile();
            } else if (startsWith(COMPARISON)) {
                skipComparison();
            } else {
                skipProse();
            }
        }
        // People edit a patch and leave its diffstat, so this is worth only a note.
        announced.removeAll(paths);
        announced.forEach(path -> strays.add("the diffstat of " + path + ", which has no diff"));
        return new Diff(binary ? original : accepted.toString(), binary, paths, strays);
    }

    /** Removes the indentation of a diff that starts here and is indented as a whole, as GNU patch does. */
    private void unindent() {
        String header = current().stripLeading();
        String indent = current().substring(0, current().length() - header.length());
        if (indent.isEmpty() || !header.startsWith("--- ") && !header.startsWith("diff --git ")) {
            return;
        }
        if (place == Place.MESSAGE
                && lines.stream()
                        .skip(position)
                        .anyMatch(later -> NEW_FILE_HEADER.matcher(later).lookingAt())) {
            // Above a diff that is not indented, this one is a quotation.
            return;
        }
        for (int i = position; i < lines.size() && (line(i).startsWith(indent) || line(i).isBlank()); i++) {
            lines.set(i, line(i).replaceFirst("^" + indent, ""));
        }
    }

    private void readGitHeader() {
        WORD.matcher(current()).results().skip(2).map(MatchResult::group).forEach(this::addPath);
        acceptLine();
        boolean needsContent = !startsWith(GIT_METADATA);
        while (startsWith(GIT_METADATA)) {
            needsContent |= startsWith(CONTENT_INDEX);
            acceptLine();
        }
        if (needsContent && !startsWith(CONTENT_START)) {
            throw unexpected("the --- line of the file's hunks");
        }
    }

    /** Reads a {@code +++} line, the {@code ---} line before it, and the file's hunks. */
    private void readFile() {
        if (line(position - 1).startsWith("--- ")) {
            acceptFileHeader(line(position - 1));
        }
        acceptFileHeader(current());
        do {
            position++;
        } while (position < lines.size() && current().isBlank());
        if (!startsWith(HUNK)) {
            throw unexpected("a hunk header such as @@ -1,3 +1,4 @@");
        }
        while (startsWith(HUNK)) {
            readHunk();
        }
        place = Place.NEXT_TO_HUNK;
    }

    private void acceptFileHeader(String header) {
        Matcher name = NAME.matcher(header.substring("+++".length()));
        if (name.find()) {
            addPath(name.group());
        }
        accepted.append(header);
    }

    private void addPath(String word) {
        String name =
                word.matches(QUOTED) ? word.substring(1, word.length() - 1).translateEscapes() : word;
        if (name.contains("/") && !name.equals("/dev/null")) {
            paths.add(Git.utf8(name.replaceFirst("^[^/]*/+", "")));
        }
    }

    private void readHunk() {
        String expected = "a line of the hunk " + current().strip();
        Series.Hunk ranges = Versions.hunk(current());
        int oldLinesLeft = ranges.oldCount();
        int newLinesLeft = ranges.newCount();
        acceptLine();
        while (position < lines.size()
                && (oldLinesLeft > 0 || newLinesLeft > 0 || current().startsWith("\\"))) {
            restoreContextSpace();
            switch (current().charAt(0)) {
                case ' ' -> {
                    oldLinesLeft--;
                    newLinesLeft--;
                }
                case '-' -> oldLinesLeft--;
                case '+' -> newLinesLeft--;
                case '\\' -> {
                    // The remark on a missing newline belongs to neither side.
                }
                default -> throw unexpected(expected);
            }
            if (oldLinesLeft < 0 || newLinesLeft < 0) {
                throw unexpected(expected);
            }
            acceptLine();
        }
        // Editors cut empty context lines off the end of a file, and GNU patch puts them back.
        if (oldLinesLeft != newLinesLeft) {
            throw unexpected(expected);
        }
    }

    /** Puts back the leading space of a context line, which mailers and editors drop before white space. */
    private void restoreContextSpace() {
        if (current().isEmpty() || "\t\r\n".indexOf(current().charAt(0)) >= 0) {
            lines.set(position, " " + current());
        }
    }

    private void skipComparison() {
        do {
            position++;
        } while (position < lines.size() && current().matches("(?s)(\\s|\\d+: |-+: ).*"));
    }

    private void skipProse() {
        refuseOtherFormats();
        String text = current().strip();
        if (startsWith(HUNK)) {
            throw unexpected("a file header or the last line of a hunk before it");
        }
        if (startsWith(HUNK_REMAINS)
                || place == Place.NEXT_TO_HUNK && text.contains("@@")
                || place == Place.BELOW_HUNK && text.startsWith("@@ -")) {
            throw unexpected("a hunk header such as @@ -1,3 +1,4 @@");
        }
        if (place != Place.MESSAGE
                && current().startsWith("--- a/")
                && !line(position + 1).startsWith("+++ ")) {
            position++;
            throw unexpected("the +++ line of a file header");
        }
        Matcher diffstat = DIFFSTAT.matcher(current());
        if (diffstat.lookingAt()) {
            announced.add(String.valueOf(diffstat.group(1)));
        }
        if (startsWith(END_OF_DIFF) && !startsWith(FILE_HEADER)) {
            place = Place.MESSAGE;
        } else if (place == Place.NEXT_TO_HUNK && text.isEmpty() && !current().startsWith(" ")) {
            place = Place.BELOW_HUNK;
        } else if (place != Place.MESSAGE && current().matches("(?s)(?!--- )[-+].*")) {
            judgeChangeOutsideHunk();
        } else if (text.startsWith("@@ -") || text.matches("Only in \\S+: \\S+")) {
            strays.add(text);
        }
        binary |= current().startsWith("GIT binary patch");
        position++;
    }

    private void refuseOtherFormats() {
        String text = current().strip();
        boolean edScript = startsWith(ED_COMMAND)
                && FILE_HEADER.matcher(line(position - 1)).lookingAt();
        if (edScript || text.matches(CONTEXT_HUNK)) {
            throw unexpected("a hunk in the format of diff -u");
        }
        if (text.matches("Binary files .* differ")) {
            throw unexpected("their contents, as git diff --binary writes them");
        }
    }

    /**
     * Refuses a line with a leading plus or minus if it is evidently code, and notes it unless it is evidently prose.
     */
    private void judgeChangeOutsideHunk() {
        boolean prose = startsWith(BULLET_OR_NAME);
        boolean startsReplacement =
                current().startsWith("-") && line(position + 1).startsWith("+");
        boolean followsContext = line(position - 1).matches("(?s)[ \t]+\\S.*");
        if (place == Place.NEXT_TO_HUNK
                || current().startsWith("\t", 1)
                || (followsContext || startsReplacement) && !prose) {
            throw unexpected("no change outside a hunk; the hunk header above is damaged, or counts too few lines");
        }
        if (!prose) {
            strays.add(current().strip());
        }
    }

    private BadInput unexpected(String expected) {
        String where = firstLine == 0 ? "" : "line " + (firstLine + position) + ": ";
        String found =
                position < lines.size() ? "'" + Output.oneLine(Git.utf8(current())) + "'" : "the end of the patch";
        return new BadInput(where + "found " + found + ", expected " + expected);
    }

    private void acceptLine() {
        accepted.append(current());
        position++;
    }

    private boolean startsWith(Pattern pattern) {
        return pattern.matcher(current()).lookingAt();
    }

    private String current() {
        return line(position);
    }

    /** Returns a line with its newline, or an empty string outside the text. */
    private String line(int index) {
        return index >= 0 && index < lines.size() ? lines.get(index) : "";
    }
}
