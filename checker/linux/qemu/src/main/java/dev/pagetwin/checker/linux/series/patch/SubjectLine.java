package dev.pagetwin.checker.linux.series.patch;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The subject of a patch mail, such as {@code [RFC PATCH v2 1/3] mm: fix a leak}, split into its parts.
 *
 * @param text the whole subject
 * @param title the subject without its leading tags, which are the parts in square brackets
 * @param number the 1 in 1/3; 0 for a cover letter, and 1 if the subject has no number
 * @param total the 3 in 1/3; 0 if the subject has no number
 */
record SubjectLine(String text, String title, Revision revision, int number, int total) {
    /** All leading parts in square brackets. */
    private static final Pattern TAGS = Pattern.compile("^(\\s*\\[[^]]*])*+\\s*");

    /** The 2 in {@code [PATCH v2]} or {@code [PATCHv2]}. The tags must have been converted to lower case. */
    private static final Pattern VERSION = Pattern.compile("(?<=\\bv|patchv)\\d{1,4}\\b");
    /** The 1/3 in {@code [PATCH 1/3]}. */
    private static final Pattern NUMBER = Pattern.compile("\\b\\d{1,4}/\\d{1,4}\\b");

    /** The tags that tell one revision of a series from another. */
    record Revision(boolean rfc, int version, boolean resend) {
        /** Returns whether this revision supersedes another. Versions start again when an RFC becomes a patch. */
        boolean supersedes(Revision earlier) {
            return version > earlier.version || (earlier.rfc && !rfc);
        }
    }

    /** Returns a stand-in for a patch that has no subject, such as a plain diff. {@code name} serves as its title. */
    static SubjectLine untagged(String name) {
        return new SubjectLine(
                name,
                name,
                new Revision(/* rfc= */ false, /* version= */ 1, /* resend= */ false),
                /* number= */ 1,
                /* total= */ 0);
    }

    static SubjectLine of(String text) {
        String title = TAGS.matcher(text).replaceFirst("");
        String tags = text.substring(0, text.length() - title.length()).toLowerCase(Locale.ROOT);
        Matcher version = VERSION.matcher(tags);
        Matcher number = NUMBER.matcher(tags);
        // A patch without a number counts as number 1, with a total of 0.
        String[] numberAndTotal = (number.find() ? number.group() : "1/0").split("/");
        return new SubjectLine(
                text,
                title,
                new Revision(
                        tags.contains("rfc"),
                        version.find() ? Integer.parseInt(version.group()) : 1,
                        tags.contains("resend")),
                Integer.parseInt(numberAndTotal[0]),
                Integer.parseInt(numberAndTotal[1]));
    }

    /** Whether the title starts with "Re:" or the German "AW:", in any case. */
    boolean isReply() {
        return title.matches("(?is)(re|aw):.*");
    }

    boolean isCoverLetter() {
        return number == 0 && !isReply();
    }

    /** Whether two subjects belong to the same revision of a numbered series. */
    boolean isInSameRevisionAs(SubjectLine other) {
        return total > 0 && total == other.total && revision.equals(other.revision);
    }
}
