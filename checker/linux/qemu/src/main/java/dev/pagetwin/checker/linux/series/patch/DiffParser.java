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
 * Separates a {@link Diff} from the prose around it, such as a commit message or a signature.
 *
 * <p>GNU patch skips whatever it does not recognise, so a diff that a mailer has damaged would be tested with only some
 * of its changes. This parser therefore goes through the text line by line:
 *
 * <ul>
 *   <li>File headers and complete hunks are accepted, and become the input for GNU patch.
 *   <li>Prose that is evidently the remains of a diff is refused with a {@link BadInput}.
 *   <li>Prose that only might be a lost change is a <em>stray</em>, which is reported in a note.
 *   <li>All other prose is skipped.
 * </ul>
 *
 * <p>The patterns are matched at the start of a line, and each line includes its newline.
 */
final class DiffParser {
    /** The header of a hunk in the format of {@code diff -c}, such as {@code *** 1,5 ****}. */
    static final String CONTEXT_HUNK = "\\*\\*\\* \\d+(,\\d+)? \\*\\*\\*\\*";

    /** An intact hunk header, such as {@code @@ -1,3 +1,4 @@}. */
    private static final Pattern HUNK = Pattern.compile("@@ -\\d{1,9}(,\\d{1,9})? \\+\\d{1,9}(,\\d{1,9})? @@");

    /**
     * What is left of a damaged hunk header. The three alternatives match a header that has lost some marks
     * ({@code @ -1,3 +1,4}), its end ({@code @@ -}) or its start ({@code 3 +1,4 @@}). The {@code @@} lines of a
     * Coccinelle script have no numbers, and do not match.
     */
    private static final Pattern HUNK_REMAINS = Pattern.compile("@+ *[-+]?\\d+[, ].*\\d|@@+ *-|[-+\\d, ]*\\d @@");

    /** The lines that may follow {@code diff --git}. */
    private static final Pattern GIT_METADATA = Pattern.compile(
            "(old|new|new file|deleted file) mode |(rename|copy) (from|to) |(dis)?similarity index |index ");

    /**
     * A line such as {@code index 1a2b3c4..5d6e7f8}, after which hunks must follow. The pattern excludes git's hashes
     * of an empty file, in SHA-1 and SHA-256, because creating or deleting an empty file needs no hunk.
     */
    private static final Pattern CONTENT_INDEX = Pattern.compile("index (?!.*\\b(e69de29|473a0f4))");

    /** The lines with which a file's changed contents may begin. */
    private static final Pattern CONTENT_START =
            Pattern.compile("--- |\\+\\+\\+ |Index: |GIT binary patch|Binary files ");
    /** Any line that names the file of a diff. */
    private static final Pattern FILE_HEADER = Pattern.compile("Index: |diff |--- |\\+\\+\\+ ");
    /** A {@code +++} line whose path has a directory. */
    private static final Pattern PLUS_HEADER_WITH_DIRECTORY = Pattern.compile("\\+\\+\\+ \\S*/");
    /** A command of an ed script or of a plain diff, such as {@code 12,14c12}. */
    private static final Pattern ED_COMMAND = Pattern.compile("\\d+(,\\d+)?[acdi][\\d,]*\\s*$");

    /** The start of a signature or a MIME part (both begin with two dashes), or of the description of another patch. */
    private static final Pattern END_OF_DIFF = Pattern.compile("--|From:? |Subject: |commit \\p{XDigit}{7}");

    /** The heading of an indented comparison with an earlier version, as git format-patch adds it. */
    private static final Pattern COMPARISON = Pattern.compile("(Interdiff|Range-diff)( against .*)?:\\s*$");

    /** Prose that starts with a plus or minus: an item of a list, or a signature such as {@code -Andrew}. */
    private static final Pattern BULLET_OR_NAME = Pattern.compile("[-+] \\w|-\\p{Alpha}+\\s*$");

    /**
     * A line of a diffstat, such as {@code mm/swap.c | 3 ++-}. Group 1 is the path. A shortened or renamed path does
     * not match.
     */
    private static final Pattern DIFFSTAT = Pattern.compile(" (\\w[\\w./-]*) +\\| +\\d+ [-+]+\\s*$");

    /**
     * A path in double quotes, as git writes unusual names. Between the quotes are ordinary characters, and escapes: a
     * backslash before an octal code, t, n, a quote or a backslash.
     */
    private static final String QUOTED = "\"([^\"\\\\]|\\\\[0-3tn\"\\\\])*+\"";
    /** A word of a {@code diff --git} line. */
    private static final Pattern WORD = Pattern.compile(QUOTED + "|\\S+");

    /** A file's name in a header. It is quoted, or runs up to a tab and may then hold spaces, or is a single word. */
    private static final Pattern NAME = Pattern.compile(QUOTED + "|\\S[^\t]*(?=\t)|\\S+");

    /**
     * A line of a range-diff or an interdiff. It is indented or blank, or it names a commit and starts with "1: " or
     * "-: ".
     */
    private static final String COMPARISON_LINE = "(?s)(\\s|\\d+: |-+: ).*";

    /** A line with a leading plus or minus, other than a {@code ---} header. */
    private static final String ADDED_OR_DELETED_LINE = "(?s)(?!--- )[-+].*";

    /** An indented line that is not blank, as the context lines of a hunk are. */
    private static final String CONTEXT_LINE = "(?s)[ \t]+\\S.*";

    /** Where a line of prose stands, which decides what a leading plus or minus means. */
    private enum Place {
        /** In a commit message or a signature, which may hold anything. */
        MESSAGE,
        /** After a hunk, with no empty line in between. */
        NEXT_TO_HUNK,
        /** After a hunk and an empty line, where a mail's text may go on. */
        BELOW_HUNK
    }

    /** The whole text, as it was given. Each character stands for one byte; {@link Git#utf8} decodes a piece of it. */
    private final String original;
    /** The number of the text's first line in the user's file, for messages; 0 if unknown. */
    private final int firstLine;
    /** The lines of the text. The parser repairs their indentation in place. */
    private final List<String> lines;
    /** The headers and hunks so far. */
    private final StringBuilder accepted = new StringBuilder();
    /** The files that the accepted headers name, relative to the tree. */
    private final Set<String> paths = new TreeSet<>();
    /** The skipped pieces of text that might be lost changes, for a note to the user. */
    private final List<String> strays = new ArrayList<>();

    /** The files that a diffstat names. */
    private final Set<String> diffstatPaths = new TreeSet<>();

    /** Where the current line stands, relative to the last hunk. */
    private Place place = Place.MESSAGE;
    /** Whether the text has a binary patch. The {@link Diff} then gets the whole original text. */
    private boolean binary;
    /** The index of the current line. */
    private int position;

    DiffParser(String original, int firstLine) {
        this.original = original;
        this.firstLine = firstLine;
        // Split after each newline, so that the lines keep it.
        this.lines = new ArrayList<>(List.of(original.split("(?<=\n)")));
    }

    /**
     * Reads the whole text.
     *
     * @throws BadInput if it has a damaged diff, or one in another format than {@code diff -u}
     */
    Diff parse() {
        while (position < lines.size()) {
            unindent();
            if (current().startsWith("diff --git ")) {
                readGitHeader();
            } else if (isAtPlusHeader()) {
                // A "---" line alone may be prose, so it has been skipped. readFile() looks back at it.
                readFile();
            } else if (startsWith(COMPARISON)) {
                skipComparison();
            } else {
                skipProse();
            }
        }
        // A file in the diffstat may have lost its diff. But people also edit a patch and leave the diffstat, so this
        // is only a note.
        diffstatPaths.removeAll(paths);
        diffstatPaths.forEach(path -> strays.add("the diffstat of " + path + ", which has no diff"));
        return new Diff(binary ? original : accepted.toString(), binary, paths, strays);
    }

    /** Whether the current line is the {@code +++} line of a diff: it has a directory, or a hunk follows it. */
    private boolean isAtPlusHeader() {
        return startsWith(PLUS_HEADER_WITH_DIRECTORY)
                || (current().startsWith("+++ ") && line(position + 1).startsWith("@@"));
    }

    /** Removes the indentation of a diff that starts here and is indented as a whole, as GNU patch does. */
    private void unindent() {
        String header = current().stripLeading();
        String indent = current().substring(0, current().length() - header.length());
        boolean startsDiff = header.startsWith("--- ") || header.startsWith("diff --git ");
        if (indent.isEmpty() || !startsDiff) {
            return;
        }
        if (place == Place.MESSAGE && hasUnindentedDiffBelow()) {
            // A diff without indentation follows, so this one is only quoted in the commit message.
            return;
        }
        // The indented diff ends at the first line that is not blank and lacks this indentation.
        for (int i = position; i < lines.size() && (line(i).startsWith(indent) || line(i).isBlank()); i++) {
            lines.set(i, line(i).replaceFirst("^" + indent, ""));
        }
    }

    private boolean hasUnindentedDiffBelow() {
        return lines.stream()
                .skip(position)
                .anyMatch(later -> PLUS_HEADER_WITH_DIRECTORY.matcher(later).lookingAt());
    }

    /**
     * Reads a {@code diff --git} line and its metadata. Hunks must follow, unless the metadata shows that the contents
     * stay the same or are empty, as for a rename or a change of mode.
     */
    private void readGitHeader() {
        // The words after "diff" and "--git" are the old and the new path.
        WORD.matcher(current()).results().skip(2).map(MatchResult::group).forEach(this::addPath);
        acceptLine();
        // Without any metadata, the header can only announce changed contents.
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
        // Move past the +++ line, and past any blank lines after it.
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

    /** Accepts a {@code ---} or {@code +++} line, and records its path. */
    private void acceptFileHeader(String header) {
        Matcher name = NAME.matcher(header.substring("+++".length()));
        if (name.find()) {
            addPath(name.group());
        }
        accepted.append(header);
    }

    /** Records a header's path without its quotes and its first component, as {@code patch -p1} reads it. */
    private void addPath(String word) {
        String name =
                word.matches(QUOTED) ? word.substring(1, word.length() - 1).translateEscapes() : word;
        if (name.contains("/") && !name.equals("/dev/null")) {
            String withoutFirstComponent = name.replaceFirst("^[^/]*/+", "");
            paths.add(Git.utf8(withoutFirstComponent));
        }
    }

    /** Reads a hunk, and checks that it has as many old and new lines as its header says. */
    private void readHunk() {
        String expected = "a line of the hunk " + current().strip();
        // Parse the hunk's header.
        Series.Hunk ranges = Versions.hunk(current());
        int oldLinesLeft = ranges.oldCount();
        int newLinesLeft = ranges.newCount();
        acceptLine();
        while (position < lines.size() && (oldLinesLeft > 0 || newLinesLeft > 0 || isAtNoNewlineRemark())) {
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
        // Lines are still missing here only if the text has ended. That is allowed if equally many old and new lines
        // are missing: they may be empty context lines that an editor has cut off, and GNU patch puts them back.
        if (oldLinesLeft != newLinesLeft) {
            throw unexpected(expected);
        }
    }

    /** Whether the current line is diff's remark "No newline at end of file", which starts with a backslash. */
    private boolean isAtNoNewlineRemark() {
        return current().startsWith("\\");
    }

    /**
     * Puts back the leading space of a context line. Mailers and editors drop that space if the rest of the line is
     * empty or starts with a tab.
     */
    private void restoreContextSpace() {
        if (current().isEmpty() || "\t\r\n".indexOf(current().charAt(0)) >= 0) {
            lines.set(position, " " + current());
        }
    }

    /** Skips a range-diff or an interdiff, which compares the patch with an earlier version and is no part of it. */
    private void skipComparison() {
        do {
            position++;
        } while (position < lines.size() && current().matches(COMPARISON_LINE));
    }

    /** Skips one line that is no part of a diff, after checking that it is not the remains of one. */
    private void skipProse() {
        refuseOtherFormats();
        refuseDamagedHeaders();
        Matcher diffstat = DIFFSTAT.matcher(current());
        if (diffstat.lookingAt()) {
            diffstatPaths.add(String.valueOf(diffstat.group(1)));
        }
        String text = current().strip();
        // A blank line with a leading space may be a context line of the hunk, so it does not count as empty.
        boolean isEmptyLine = text.isEmpty() && !current().startsWith(" ");
        // A "--- " header also starts with two dashes, but does not end the diff.
        if (startsWith(END_OF_DIFF) && !startsWith(FILE_HEADER)) {
            place = Place.MESSAGE;
        } else if (place == Place.NEXT_TO_HUNK && isEmptyLine) {
            place = Place.BELOW_HUNK;
        } else if (place != Place.MESSAGE && current().matches(ADDED_OR_DELETED_LINE)) {
            checkPlusOrMinusOutsideHunk();
        } else if (text.startsWith("@@ -") || text.matches("Only in \\S+: \\S+")) {
            // An indented hunk header, or a file that diff -r found on one side only.
            strays.add(text);
        }
        binary |= current().startsWith("GIT binary patch");
        position++;
    }

    /** Refuses a hunk header that is damaged or has no file, and a {@code ---} line without its {@code +++} line. */
    private void refuseDamagedHeaders() {
        if (startsWith(HUNK)) {
            // readFile() takes every hunk that follows a file header or another hunk. So this hunk follows neither.
            throw unexpected("a file header or the last line of a hunk before it");
        }
        // Close to a hunk, a weaker likeness to a hunk header is enough to refuse the line.
        String text = current().strip();
        boolean isDamagedHunkHeader = startsWith(HUNK_REMAINS)
                || (place == Place.NEXT_TO_HUNK && text.contains("@@"))
                || (place == Place.BELOW_HUNK && text.startsWith("@@ -"));
        if (isDamagedHunkHeader) {
            throw unexpected("a hunk header such as @@ -1,3 +1,4 @@");
        }
        if (place != Place.MESSAGE
                && current().startsWith("--- a/")
                && !line(position + 1).startsWith("+++ ")) {
            // Point the message at the line that should have been the +++ line.
            position++;
            throw unexpected("the +++ line of a file header");
        }
    }

    /** Refuses an ed script, a context diff, and a binary diff without its contents. */
    private void refuseOtherFormats() {
        String text = current().strip();
        // A line such as "12c12" is taken for an ed command only directly after a file's header.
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
     * Handles a line with a leading plus or minus that comes after a hunk. The patch is refused if the line is
     * evidently code, or if no empty line separates it from the hunk. A line that is evidently prose is ignored. Any
     * other line becomes a stray.
     */
    private void checkPlusOrMinusOutsideHunk() {
        boolean isBulletOrName = startsWith(BULLET_OR_NAME);
        // In a hunk, a deleted line is often followed by the added line that replaces it.
        boolean startsReplacement =
                current().startsWith("-") && line(position + 1).startsWith("+");
        boolean followsContext = line(position - 1).matches(CONTEXT_LINE);
        // Kernel code has a tab directly after the plus or minus.
        boolean isIndentedByTab = current().startsWith("\t", 1);
        boolean looksLikeCode = isIndentedByTab || (!isBulletOrName && (followsContext || startsReplacement));
        if (place == Place.NEXT_TO_HUNK || looksLikeCode) {
            throw unexpected("no change outside a hunk; the hunk header above is damaged, or counts too few lines");
        }
        if (!isBulletOrName) {
            strays.add(current().strip());
        }
    }

    /** Returns the error for finding the current line where something else was expected. */
    private BadInput unexpected(String expected) {
        String where = firstLine == 0 ? "" : "line " + (firstLine + position) + ": ";
        String found =
                position < lines.size() ? "'" + Output.oneLine(Git.utf8(current())) + "'" : "the end of the patch";
        return new BadInput(where + "found " + found + ", expected " + expected);
    }

    /** Copies the current line to the input for GNU patch, and moves on. */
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
