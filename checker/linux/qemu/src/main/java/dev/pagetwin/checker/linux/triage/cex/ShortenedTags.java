package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decides whether a counterexample may have left out a <i>foreign</i> tag: a wrong tag other than 0. A counterexample
 * shortens a long string of tags to its first differing granule, or cuts it off. The other tags are then gone, so
 * {@link Difference#showsForeignValue} cannot see them.
 *
 * <p>Only two shortened values rule out a foreign tag: that of a page which has lost a single tag, and that of a page
 * which has lost the tag of every granule.
 */
final class ShortenedTags {
    /** Tags that are not shortened: a hexadecimal digit for each granule. */
    private static final Pattern WHOLE_TAGS = Pattern.compile("[0-9a-f]+");

    private ShortenedTags() {}

    /** Whether any of the implementation's tags are shortened to a value that does not rule out a foreign tag. */
    static boolean mayHideForeignTag(Counterexample cex) {
        int granules = cex.bounds().granules();
        String oneTagLost = recordedValueAfterLosing("1" + "0".repeat(granules - 1));
        String everyTagLost = recordedValueAfterLosing("1".repeat(granules));
        return cex.divergence().differences().stream()
                .filter(difference -> difference.place().endsAt("tags"))
                .map(Difference::impl)
                .filter(tags -> !WHOLE_TAGS.matcher(tags).matches())
                .anyMatch(tags -> !tags.equals(oneTagLost) && !tags.equals(everyTagLost));
    }

    /** The implementation's value that a counterexample records if a page has zeros in place of these tags. */
    private static String recordedValueAfterLosing(String expectedTags) {
        Difference loss = new Difference("tags", expectedTags, "0".repeat(expectedTags.length()));
        Divergence divergence =
                new Divergence(FailureClass.DIVERGENCE, /* step= */ 1, List.of(loss), /* broken= */ List.of());
        return DivergenceSanitiser.sanitise(divergence).differences().get(0).impl();
    }
}
