package dev.pagetwin.checker.linux.series.patch;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The subject of a patch mail, such as {@code [RFC PATCH v2 1/3] mm: fix a leak}, split into its parts.
 *
 * @param title the subject without its leading tags, which are the parts in square brackets
 * @param number the 1 in 1/3; 0 for a cover letter, and 1 if the subject has no number
 * @param total the 3 in 1/3; 0 if the subject has no number
 */
record SubjectLine(String text, String title, Revision revision, int number, int total) {
    private static final Pattern TAGS = Pattern.compile("^(\\s*\\[[^]]*])*+\\s*");

    /** The tags must be in lower case. */
    private static final Pattern VERSION = Pattern.compile("(?<=\\bv|patchv)\\d{1,4}\\b");

    private static final Pattern NUMBER = Pattern.compile("\\b\\d{1,4}/\\d{1,4}\\b");

    /** The tags that tell one revision of a series from another. */
    record Revision(boolean rfc, int version, boolean resend) {
        /** Versions start again when an RFC becomes a patch. */
        boolean supersedes(Revision earlier) {
            return version > earlier.version || (earlier.rfc && !rfc);
        }
    }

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

    boolean isInSameRevisionAs(SubjectLine other) {
        return total > 0 && total == other.total && revision.equals(other.revision);
    }
}
