package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The file headers and unified hunks of a text, without the prose between them. The prose must not reach GNU patch,
 * which would run any ed script that it finds there. The option {@code --unified} prevents that for the first file
 * only.
 *
 * @param text the input for GNU patch; or, if the diff is binary, the whole original text for git
 * @param paths every path that a header names, without its first component
 * @param possiblyLostChanges the lines of the prose that might have been meant as a change, and a remark for each file
 *     that is in the diffstat but has no diff
 */
record Diff(String text, boolean isBinary, Set<String> paths, List<String> possiblyLostChanges) {
    /** A hunk header, a {@code diff --git} line, a pair of file headers, or the hunk header of a context diff. */
    private static final Pattern START = Pattern.compile(
            "(?md)^([ \t]*@@ -\\d|diff --git |--- .*\n\\+\\+\\+ \\S*/|" + ProseChecker.CONTEXT_HUNK + ")");

    /** Returns whether a text has a diff, even a damaged one. A diff that a reply quotes does not count. */
    static boolean occursIn(String text) {
        return START.matcher(text).find();
    }

    /**
     * Reads the diff in a text.
     *
     * @param firstLine the number of the text's first line in the user's file; 0 if unknown
     * @throws BadInput if a part of the diff is damaged or in another format, and so would not be applied
     */
    static Diff parse(String text, int firstLine) {
        return new DiffParser(text, firstLine).parse();
    }
}
