package dev.pagetwin.checker.model.twin;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Shortens differences between long tag strings to {@code 3 in granule 7} and {@code 0 (1 of 256 granules differs)}.
 */
final class LongTags {
    /** More than 16 digits. If a counterexample file has cut them short, {@code ... (a remark)} follows. */
    private static final Pattern TAGS = Pattern.compile("([0-9a-f]{17,})(\\.\\.\\. \\(.*\\))?");

    private LongTags() {}

    static Difference brief(Difference difference) {
        int granules = countGranules(difference.spec());
        int[] differing = differingGranules(difference);
        if (differing.length == 0) {
            return difference;
        }
        int first = differing[0];
        boolean truncated = granules < difference.spec().length();
        String verb = differing.length == 1 ? "differs" : "differ";
        String count = differing.length + " of " + (truncated ? "the first " : "") + granules + " granules " + verb;
        String specTag = difference.spec().substring(first, first + 1);
        String implTag = difference.impl().substring(first, first + 1);
        return new Difference(
                difference.place(),
                specTag + " in granule " + first,
                implTag + " (" + count + ")",
                difference.discrepancy());
    }

    static boolean partlyEqual(Difference difference) {
        int granules = countGranules(difference.spec());
        return granules == difference.spec().length() && differingGranules(difference).length < granules;
    }

    private static int[] differingGranules(Difference difference) {
        return IntStream.range(0, Math.min(countGranules(difference.spec()), countGranules(difference.impl())))
                .filter(granule ->
                        difference.spec().charAt(granule) != difference.impl().charAt(granule))
                .toArray();
    }

    /** The number of granules that a value shows; 0 unless the value is a long tag string. */
    private static int countGranules(String value) {
        Matcher tags = TAGS.matcher(value);
        return tags.matches() ? tags.end(1) : 0;
    }
}
