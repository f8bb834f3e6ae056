package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Checks the lines of a patch outside its diffs, so that no change is lost silently. The evident remains of a damaged
 * diff are refused, and a line that only might be a lost change is noted.
 */
final class ProseChecker {
    /** The header of a hunk in the format of {@code diff -c}, such as {@code *** 1,5 ****}. */
    static final String CONTEXT_HUNK = "\\*\\*\\* \\d+(,\\d+)? \\*\\*\\*\\*";

    // What may be left of the hunk header "@@ -1,3 +1,4 @@". The "@@" lines of a Coccinelle script have no numbers, and
    // do not match.
    /** For example {@code @ -1,3 +1,4}. */
    private static final Pattern HUNK_HEADER_WITHOUT_MARKS = Pattern.compile("@+ *[-+]?\\d+[, ].*\\d");
    /** For example {@code @@ -}. */
    private static final Pattern HUNK_HEADER_WITHOUT_END = Pattern.compile("@@+ *-");
    /** For example {@code 3 +1,4 @@}. */
    private static final Pattern HUNK_HEADER_WITHOUT_START = Pattern.compile("[-+\\d, ]*\\d @@");

    private static final Pattern FILE_HEADER = Pattern.compile("Index: |diff |--- |\\+\\+\\+ ");

    /** A command of an ed script or of a plain diff, such as {@code 12,14c12}. */
    private static final Pattern ED_COMMAND = Pattern.compile("\\d+(,\\d+)?[acdi][\\d,]*\\s*$");

    /** The start of a signature or a MIME part (both begin with two dashes), or of the description of another patch. */
    private static final Pattern END_OF_DIFF = Pattern.compile("--|From:? |Subject: |commit \\p{XDigit}{7}");

    /** Prose that starts with a plus or minus: an item of a list, or a signature such as {@code -Andrew}. */
    private static final Pattern BULLET_OR_NAME = Pattern.compile("[-+] \\w|-\\p{Alpha}+\\s*$");

    /** A line such as {@code mm/swap.c | 3 ++-}. A shortened or renamed path does not match. */
    private static final Pattern DIFFSTAT = Pattern.compile(" \\w[\\w./-]* +\\| +\\d+ [-+]+\\s*$");

    private static final String ADDED_OR_DELETED_LINE = "(?s)(?!--- )[-+].*";

    private static final String CONTEXT_LINE = "(?s)[ \t]+\\S.*";

    /** The closer a line is to a hunk, the more likely it is a piece of that hunk. */
    private enum Place {
        /** In a commit message or a signature, which may hold anything. */
        MESSAGE,
        /** After a hunk, with no empty line in between. */
        DIRECTLY_AFTER_HUNK,
        /** After a hunk and an empty line, where a mail's text may go on. */
        AFTER_HUNK_AND_GAP
    }

    private final PatchLines lines;
    private final List<String> possiblyLostChanges = new ArrayList<>();

    private final Set<String> diffstatPaths = new TreeSet<>();

    private Place place = Place.MESSAGE;

    private boolean hasSeenBinaryPatch;

    ProseChecker(PatchLines lines) {
        this.lines = lines;
    }

    /** @throws BadInput if the line is evidently the remains of a diff */
    void checkAndSkipLine() {
        refuseOtherFormats();
        refuseDamagedHeaders();
        rememberDiffstatPath();
        updatePlace();
        if (place != Place.MESSAGE && lines.current().matches(ADDED_OR_DELETED_LINE)) {
            checkPlusOrMinusOutsideHunk();
        } else if (isIndentedHunkHeader() || isOnlyInNotice()) {
            possiblyLostChanges.add(lines.current().strip());
        }
        hasSeenBinaryPatch |= lines.current().startsWith("GIT binary patch");
        lines.advance();
    }

    private void rememberDiffstatPath() {
        if (lines.currentStartsWith(DIFFSTAT)) {
            String line = lines.current();
            diffstatPaths.add(line.substring(0, line.indexOf('|')).strip());
        }
    }

    private void updatePlace() {
        if (isEndOfDiff()) {
            place = Place.MESSAGE;
        } else if (place == Place.DIRECTLY_AFTER_HUNK && isEmptyLine()) {
            place = Place.AFTER_HUNK_AND_GAP;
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

    /** For an added or deleted file, {@code diff -r} prints no diff, but a notice such as "Only in mm: new.c". */
    private boolean isOnlyInNotice() {
        return lines.current().strip().matches("Only in \\S+: \\S+");
    }

    private void refuseOtherFormats() {
        String text = lines.current().strip();
        // A line such as "12c12" is taken for an ed command only directly after a file's header.
        boolean edScript = lines.currentStartsWith(ED_COMMAND)
                && FILE_HEADER.matcher(lines.previous()).lookingAt();
        if (edScript || text.matches(CONTEXT_HUNK)) {
            throw lines.unexpected("a hunk in the format of diff -u");
        }
        if (text.matches("Binary files .* differ")) {
            // The error reads: found 'Binary files a and b differ', expected their contents, ...
            throw lines.unexpected("their contents, as git diff --binary writes them");
        }
    }

    private void refuseDamagedHeaders() {
        if (lines.currentStartsWith(DiffParser.HUNK_HEADER)) {
            // DiffParser consumes every hunk that follows a file header or another hunk. This hunk was left over, so it
            // follows neither.
            throw lines.unexpected("a file header or the last line of a hunk before it");
        }
        if (isDamagedHunkHeader()) {
            throw lines.unexpected("a hunk header such as @@ -1,3 +1,4 @@");
        }
        if (place != Place.MESSAGE
                && lines.current().startsWith("--- a/")
                && !lines.next().startsWith("+++ ")) {
            // Point the message at the line that should have been the +++ line.
            lines.advance();
            throw lines.unexpected("the +++ line of a file header");
        }
    }

    private boolean isDamagedHunkHeader() {
        if (lines.currentStartsWith(HUNK_HEADER_WITHOUT_MARKS)
                || lines.currentStartsWith(HUNK_HEADER_WITHOUT_END)
                || lines.currentStartsWith(HUNK_HEADER_WITHOUT_START)) {
            return true;
        }
        // Near a hunk, weaker signs are enough.
        String text = lines.current().strip();
        return switch (place) {
            case DIRECTLY_AFTER_HUNK -> text.contains("@@");
            case AFTER_HUNK_AND_GAP -> text.startsWith("@@ -");
            case MESSAGE -> false;
        };
    }

    private void checkPlusOrMinusOutsideHunk() {
        if (place == Place.DIRECTLY_AFTER_HUNK || looksLikeChangedCode()) {
            String expected = "no change outside a hunk; the hunk header above is damaged, or counts too few lines";
            throw lines.unexpected(expected);
        }
        if (!lines.currentStartsWith(BULLET_OR_NAME)) {
            possiblyLostChanges.add(lines.current().strip());
        }
    }

    private boolean looksLikeChangedCode() {
        // Kernel code has a tab directly after the plus or minus.
        if (lines.current().startsWith("\t", 1)) {
            return true;
        }
        if (lines.currentStartsWith(BULLET_OR_NAME)) {
            return false;
        }
        // The line itself does not tell, so see whether its neighbours look like a hunk.
        boolean followsContext = lines.previous().matches(CONTEXT_LINE);
        boolean isReplacedByNextLine =
                lines.current().startsWith("-") && lines.next().startsWith("+");
        return followsContext || isReplacedByNextLine;
    }

    void noteEndOfHunks() {
        place = Place.DIRECTLY_AFTER_HUNK;
    }

    boolean isInMessage() {
        return place == Place.MESSAGE;
    }

    boolean hasSeenBinaryPatch() {
        return hasSeenBinaryPatch;
    }

    List<String> possiblyLostChanges(Set<String> pathsWithDiff) {
        List<String> changes = new ArrayList<>(possiblyLostChanges);
        // Only a note, since people also edit a patch and leave the diffstat.
        for (String path : diffstatPaths) {
            if (!pathsWithDiff.contains(path)) {
                changes.add("the diffstat of " + path + ", which has no diff");
            }
        }
        return changes;
    }
}
