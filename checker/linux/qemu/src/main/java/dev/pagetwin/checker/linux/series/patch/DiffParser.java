package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts a {@link Diff} from a patch. GNU patch skips what it does not recognise, so a diff that a mailer has damaged
 * would be tested in part. Hence only file headers and complete hunks are accepted, and a {@link ProseChecker} looks at
 * the rest. Each line includes its newline.
 */
final class DiffParser {
    static final Pattern HUNK_HEADER = Pattern.compile("@@ -\\d{1,9}(,\\d{1,9})? \\+\\d{1,9}(,\\d{1,9})? @@");

    /** The lines that may follow {@code diff --git}. */
    private static final Pattern GIT_METADATA = Pattern.compile(
            "(old|new|new file|deleted file) mode |(rename|copy) (from|to) |(dis)?similarity index |index ");

    /** git's hashes of an empty file, in SHA-1 and in SHA-256. */
    private static final String EMPTY_FILE_HASHES = "e69de29|473a0f4";

    /** Hunks must follow such an {@code index} line, whereas creating or deleting an empty file needs none. */
    private static final Pattern INDEX_OF_NONEMPTY_FILE = Pattern.compile("index (?!.*\\b(" + EMPTY_FILE_HASHES + "))");

    private static final Pattern CONTENT_START =
            Pattern.compile("--- |\\+\\+\\+ |Index: |GIT binary patch|Binary files ");

    private static final Pattern PLUS_HEADER_WITH_DIRECTORY = Pattern.compile("\\+\\+\\+ \\S*/");

    private static final Pattern COMPARISON_HEADING = Pattern.compile("(Interdiff|Range-diff)( against .*)?:\\s*$");

    /** A path in double quotes, as git writes unusual names. */
    private static final String QUOTED = "\"([^\"\\\\]|\\\\[0-3tn\"\\\\])*+\"";

    private static final Pattern WORD = Pattern.compile(QUOTED + "|\\S+");

    /** A quoted name, a name that ends at a tab and may contain spaces, or a single word. */
    private static final Pattern NAME = Pattern.compile(QUOTED + "|\\S[^\t]*(?=\t)|\\S+");

    /** A line of a range-diff or an interdiff: indented or blank, or starting with "1: " or "-: ". */
    private static final String COMPARISON_LINE = "(?s)(\\s|\\d+: |-+: ).*";

    private final String original;

    private final PatchLines lines;
    private final ProseChecker prose;

    private final StringBuilder accepted = new StringBuilder();
    private final Set<String> paths = new TreeSet<>();

    /**
     * {@code original} has one character for each byte of the file. {@code firstLine} is its line number in the user's
     * file, or 0 if unknown.
     */
    DiffParser(String original, int firstLine) {
        this.original = original;
        PatchLines patchLines = new PatchLines(original, firstLine);
        this.lines = patchLines;
        this.prose = new ProseChecker(patchLines);
    }

    /** @throws BadInput if it has a damaged diff, or one in another format than {@code diff -u} */
    Diff parse() {
        while (lines.hasCurrent()) {
            unindent();
            if (lines.current().startsWith("diff --git ")) {
                readGitHeader();
            } else if (isAtPlusHeader()) {
                // A "---" line may be prose, so a diff is recognised by its "+++" line, and readFile() looks back.
                readFile();
            } else if (lines.currentStartsWith(COMPARISON_HEADING)) {
                skipComparison();
            } else {
                prose.checkAndSkipLine();
            }
        }
        // GNU patch cannot apply a binary patch. git applies it instead, and gets the whole original text.
        boolean isBinary = prose.hasSeenBinaryPatch();
        return new Diff(isBinary ? original : accepted.toString(), isBinary, paths, prose.possiblyLostChanges(paths));
    }

    /**
     * If an indented diff starts at the current line, removes the indentation from all its lines, as GNU patch does.
     */
    private void unindent() {
        String header = lines.current().stripLeading();
        String indent = lines.current().substring(0, lines.current().length() - header.length());
        boolean startsDiff = header.startsWith("--- ") || header.startsWith("diff --git ");
        if (indent.isEmpty() || !startsDiff) {
            return;
        }
        if (!isQuotedInCommitMessage()) {
            lines.removeIndentFromBlock(indent);
        }
    }

    /** Whether an indented diff is only a quotation: it is in the commit message, and an unindented diff follows. */
    private boolean isQuotedInCommitMessage() {
        return prose.isInMessage() && lines.anyRemainingStartsWith(PLUS_HEADER_WITH_DIRECTORY);
    }

    /** Hunks must follow, unless the metadata shows that the contents stay the same or are empty. */
    private void readGitHeader() {
        WORD.matcher(lines.current()).results().skip(2).map(MatchResult::group).forEach(this::addPath);
        acceptLine();
        // A header without metadata cannot be a rename or a change of mode, so changed contents must follow.
        boolean needsContent = !lines.currentStartsWith(GIT_METADATA);
        while (lines.currentStartsWith(GIT_METADATA)) {
            needsContent |= lines.currentStartsWith(INDEX_OF_NONEMPTY_FILE);
            acceptLine();
        }
        if (needsContent && !lines.currentStartsWith(CONTENT_START)) {
            throw lines.unexpected("the --- line of the file's hunks");
        }
    }

    private boolean isAtPlusHeader() {
        return lines.currentStartsWith(PLUS_HEADER_WITH_DIRECTORY)
                || (lines.current().startsWith("+++ ") && lines.next().startsWith("@@"));
    }

    private void readFile() {
        if (lines.previous().startsWith("--- ")) {
            acceptFileHeader(lines.previous());
        }
        acceptFileHeader(lines.current());
        do {
            lines.advance();
        } while (lines.hasCurrent() && lines.current().isBlank());
        if (!lines.currentStartsWith(HUNK_HEADER)) {
            throw lines.unexpected("a hunk header such as @@ -1,3 +1,4 @@");
        }
        while (lines.currentStartsWith(HUNK_HEADER)) {
            readHunk();
        }
        prose.noteEndOfHunks();
    }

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
            paths.add(Git.decodeUtf8(withoutFirstComponent));
        }
    }

    private void readHunk() {
        String expected = "a line of the hunk " + lines.current().strip();
        Series.Hunk ranges = Versions.parseHunkHeader(lines.current());
        int oldLinesLeft = ranges.oldCount();
        int newLinesLeft = ranges.newCount();
        acceptLine();
        while (lines.hasCurrent() && (oldLinesLeft > 0 || newLinesLeft > 0 || isAtNoNewlineRemark())) {
            restoreContextSpace();
            switch (lines.current().charAt(0)) {
                case ' ' -> {
                    oldLinesLeft--;
                    newLinesLeft--;
                }
                case '-' -> oldLinesLeft--;
                case '+' -> newLinesLeft--;
                case '\\' -> {
                    // "\ No newline at end of file" counts neither as an old line nor as a new line.
                }
                default -> throw lines.unexpected(expected);
            }
            if (oldLinesLeft < 0 || newLinesLeft < 0) {
                throw lines.unexpected(expected);
            }
            acceptLine();
        }
        // The text may end too early because an editor has cut off empty context lines, which GNU patch puts back. Each
        // of them counts as both an old and a new line.
        boolean mayLackOnlyContext = oldLinesLeft == newLinesLeft;
        if (!mayLackOnlyContext) {
            throw lines.unexpected(expected);
        }
    }

    private boolean isAtNoNewlineRemark() {
        return lines.current().startsWith("\\");
    }

    /** Mailers and editors drop a context line's space if the rest is empty or starts with a tab. */
    private void restoreContextSpace() {
        if (lines.current().isEmpty() || "\t\r\n".indexOf(lines.current().charAt(0)) >= 0) {
            lines.replaceCurrent(" " + lines.current());
        }
    }

    /** Skips a range-diff or an interdiff, which compares the patch with an earlier version and is no part of it. */
    private void skipComparison() {
        do {
            lines.advance();
        } while (lines.hasCurrent() && lines.current().matches(COMPARISON_LINE));
    }

    private void acceptLine() {
        accepted.append(lines.current());
        lines.advance();
    }
}
