package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decides whether a counterexample's shortened tags may hide a <i>foreign</i> tag, a wrong one other than 0, from
 * {@link Difference#showsForeignValue}. Only the loss of a single tag, or of every tag, rules that out.
 */
final class ShortenedTags {
    private static final Pattern WHOLE_TAGS = Pattern.compile("[0-9a-f]+");

    private ShortenedTags() {}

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

    private static String recordedValueAfterLosing(String expectedTags) {
        Difference loss = new Difference("tags", expectedTags, "0".repeat(expectedTags.length()));
        Divergence divergence =
                new Divergence(FailureClass.DIVERGENCE, /* step= */ 1, List.of(loss), /* broken= */ List.of());
        return DivergenceSanitiser.sanitise(divergence).differences().get(0).impl();
    }
}
