package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the lines of a patch that lie outside its diffs, so that no change is lost silently. {@link DiffParser} passes
 * each such line to this class. The line is usually prose, such as the commit message. But it may be a piece of a diff
 * that a mail program has damaged. There are three outcomes:
 *
 * <ul>
 *   <li>A line that is evidently the remains of a diff is refused with a {@link BadInput}.
 *   <li>A line that only might be a lost change is collected, for a note to the user.
 *   <li>Any other line is skipped.
 * </ul>
 *
 * <p>The patterns are matched at the start of a line, and each line includes its newline.
 */
final class ProseChecker {
    /** The header of a hunk in the format of {@code diff -c}, such as {@code *** 1,5 ****}. */
    static final String CONTEXT_HUNK = "\\*\\*\\* \\d+(,\\d+)? \\*\\*\\*\\*";

    /**
     * What is left of a damaged hunk header. The three alternatives match a header that has lost some marks
     * ({@code @ -1,3 +1,4}), its end ({@code @@ -}) or its start ({@code 3 +1,4 @@}). The {@code @@} lines of a
     * Coccinelle script have no numbers, and do not match.
     */
    private static final Pattern HUNK_REMAINS = Pattern.compile("@+ *[-+]?\\d+[, ].*\\d|@@+ *-|[-+\\d, ]*\\d @@");

    /** Any line that names the file of a diff. */
    private static final Pattern FILE_HEADER = Pattern.compile("Index: |diff |--- |\\+\\+\\+ ");

    /** A command of an ed script or of a plain diff, such as {@code 12,14c12}. */
    private static final Pattern ED_COMMAND = Pattern.compile("\\d+(,\\d+)?[acdi][\\d,]*\\s*$");

    /** The start of a signature or a MIME part (both begin with two dashes), or of the description of another patch. */
    private static final Pattern END_OF_DIFF = Pattern.compile("--|From:? |Subject: |commit \\p{XDigit}{7}");

    /** Prose that starts with a plus or minus: an item of a list, or a signature such as {@code -Andrew}. */
    private static final Pattern BULLET_OR_NAME = Pattern.compile("[-+] \\w|-\\p{Alpha}+\\s*$");

    /**
     * A line of a diffstat, such as {@code mm/swap.c | 3 ++-}. Group 1 is the path. A shortened or renamed path does
     * not match.
     */
    private static final Pattern DIFFSTAT = Pattern.compile(" (\\w[\\w./-]*) +\\| +\\d+ [-+]+\\s*$");

    /**
     * A line with a leading plus or minus, other than a {@code ---} header. The flag (?s) lets a dot match the newline.
     */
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

    private final PatchLines lines;
    private final List<String> possiblyLostChanges = new ArrayList<>();

    /** The files that a diffstat names. */
    private final Set<String> diffstatPaths = new TreeSet<>();

    /** Where the current line stands, relative to the last hunk. */
    private Place place = Place.MESSAGE;

    private boolean hasSeenBinaryPatch;

    ProseChecker(PatchLines lines) {
        this.lines = lines;
    }

    /**
     * Checks the current line, and moves past it.
     *
     * @throws BadInput if the line is evidently the remains of a diff
     */
    void checkAndSkipLine() {
        refuseOtherFormats();
        refuseDamagedHeaders();
        rememberDiffstatPath();
        if (isEndOfDiff()) {
            place = Place.MESSAGE;
        } else if (place == Place.NEXT_TO_HUNK && isEmptyLine()) {
            place = Place.BELOW_HUNK;
        } else if (place != Place.MESSAGE && lines.current().matches(ADDED_OR_DELETED_LINE)) {
            checkPlusOrMinusOutsideHunk();
        } else if (isIndentedHunkHeader() || namesFileOnOneSideOnly()) {
            possiblyLostChanges.add(lines.current().strip());
        }
        hasSeenBinaryPatch |= lines.current().startsWith("GIT binary patch");
        lines.advance();
    }

    private void rememberDiffstatPath() {
        Matcher diffstat = DIFFSTAT.matcher(lines.current());
        if (diffstat.lookingAt()) {
            diffstatPaths.add(String.valueOf(diffstat.group(1)));
        }
    }

    private boolean isEndOfDiff() {
        // A "--- " header also starts with two dashes, but does not end the diff.
        return lines.currentStartsWith(END_OF_DIFF) && !lines.currentStartsWith(FILE_HEADER);
    }

    private boolean isEmptyLine() {
        // A blank line with a leading space may be a context line of the hunk, so it does not count as empty.
        return lines.current().isBlank() && !lines.current().startsWith(" ");
    }

    private boolean isIndentedHunkHeader() {
        // A header that is not indented has been refused already.
        return lines.current().strip().startsWith("@@ -");
    }

    /** Whether {@code diff -r} says here that only one of its two trees has a file. */
    private boolean namesFileOnOneSideOnly() {
        return lines.current().strip().matches("Only in \\S+: \\S+");
    }

    /** Refuses an ed script, a context diff, and a binary diff without its contents. */
    private void refuseOtherFormats() {
        String text = lines.current().strip();
        // A line such as "12c12" is taken for an ed command only directly after a file's header.
        boolean edScript = lines.currentStartsWith(ED_COMMAND)
                && FILE_HEADER.matcher(lines.previous()).lookingAt();
        if (edScript || text.matches(CONTEXT_HUNK)) {
            throw lines.unexpected(/* expected= */ "a hunk in the format of diff -u");
        }
        if (text.matches("Binary files .* differ")) {
            throw lines.unexpected(/* expected= */ "their contents, as git diff --binary writes them");
        }
    }

    /** Refuses a hunk header that is damaged or has no file, and a {@code ---} line without its {@code +++} line. */
    private void refuseDamagedHeaders() {
        if (lines.currentStartsWith(DiffParser.HUNK_HEADER)) {
            // DiffParser consumes every hunk that follows a file header or another hunk. This hunk was left over, so it
            // follows neither.
            throw lines.unexpected(/* expected= */ "a file header or the last line of a hunk before it");
        }
        // HUNK_REMAINS is refused anywhere. After a hunk damage is more likely, so "@@" is suspicious there too.
        String text = lines.current().strip();
        boolean isDamagedHunkHeader = lines.currentStartsWith(HUNK_REMAINS)
                || (place == Place.NEXT_TO_HUNK && text.contains("@@"))
                || (place == Place.BELOW_HUNK && text.startsWith("@@ -"));
        if (isDamagedHunkHeader) {
            throw lines.unexpected(/* expected= */ "a hunk header such as @@ -1,3 +1,4 @@");
        }
        if (place != Place.MESSAGE
                && lines.current().startsWith("--- a/")
                && !lines.next().startsWith("+++ ")) {
            // Point the message at the line that should have been the +++ line.
            lines.advance();
            throw lines.unexpected(/* expected= */ "the +++ line of a file header");
        }
    }

    /**
     * Handles a line with a leading plus or minus that comes after a hunk. The patch is refused if the line is
     * evidently code, or if no empty line separates it from the hunk. A line that is evidently prose is ignored. Any
     * other line is a possibly lost change.
     */
    private void checkPlusOrMinusOutsideHunk() {
        boolean isBulletOrName = lines.currentStartsWith(BULLET_OR_NAME);
        // In a hunk, a deleted line is often followed by the added line that replaces it.
        boolean startsReplacement =
                lines.current().startsWith("-") && lines.next().startsWith("+");
        boolean followsContext = lines.previous().matches(CONTEXT_LINE);
        // Kernel code has a tab directly after the plus or minus.
        boolean isIndentedByTab = lines.current().startsWith("\t", 1);
        boolean looksLikeCode = isIndentedByTab || (!isBulletOrName && (followsContext || startsReplacement));
        if (place == Place.NEXT_TO_HUNK || looksLikeCode) {
            throw lines.unexpected(
                    "no change outside a hunk; the hunk header above is damaged, or counts too few lines");
        }
        if (!isBulletOrName) {
            possiblyLostChanges.add(lines.current().strip());
        }
    }

    /** Notes that the current line directly follows the last hunk of a file. */
    void noteEndOfHunks() {
        place = Place.NEXT_TO_HUNK;
    }

    /** Whether the current line is in a commit message or a signature, and does not follow a hunk. */
    boolean isInMessage() {
        return place == Place.MESSAGE;
    }

    boolean hasSeenBinaryPatch() {
        return hasSeenBinaryPatch;
    }

    /** Returns the skipped lines that might be lost changes, and then the files that have a diffstat but no diff. */
    List<String> possiblyLostChanges(Set<String> pathsWithDiff) {
        List<String> changes = new ArrayList<>(possiblyLostChanges);
        // A file in the diffstat may have lost its diff. But people also edit a patch and leave the diffstat, so this
        // is only a note.
        for (String path : diffstatPaths) {
            if (!pathsWithDiff.contains(path)) {
                changes.add("the diffstat of " + path + ", which has no diff");
            }
        }
        return changes;
    }
}
