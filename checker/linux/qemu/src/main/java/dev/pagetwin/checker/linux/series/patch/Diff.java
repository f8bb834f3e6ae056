package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The file headers and unified hunks of a text, without the prose. GNU patch would run any ed script that it finds
 * there, and {@code --unified} prevents that for the first file only.
 *
 * @param text the input for GNU patch; or, if the diff is binary, the whole original text for git
 * @param paths every path that a header names, without its first component
 * @param possiblyLostChanges prose that might have been meant as a change, and files that only the diffstat has
 */
record Diff(String text, boolean isBinary, Set<String> paths, List<String> possiblyLostChanges) {
    private static final Pattern START = Pattern.compile(
            "(?md)^([ \t]*@@ -\\d|diff --git |--- .*\n\\+\\+\\+ \\S*/|" + ProseChecker.CONTEXT_HUNK + ")");

    /** A damaged diff counts, but not one that a reply quotes. */
    static boolean occursIn(String text) {
        return START.matcher(text).find();
    }

    /**
     * {@code firstLine} is the number of the text's first line in the user's file; 0 if unknown.
     *
     * @throws BadInput if a part of the diff is damaged or in another format, and so would not be applied
     */
    static Diff parse(String text, int firstLine) {
        return new DiffParser(text, firstLine).parse();
    }
}
