package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.TagStorageDesign;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.util.List;

/**
 * One way to handle a race of dynamic tag storage: migration allocates an untagged destination, and then mprotect tags
 * the source. {@code copy_highpage} now has tags to copy, but no tag storage to copy them to.
 */
public record CopyRace(String handling, Answer answer) {
    public static final String QUESTION =
            "mprotect(PROT_MTE) tags a page after migration has allocated an untagged destination. Does the copy keep the tags?";

    /** Version 2 is left out, since its other bugs would end the search. */
    public static List<CopyRace> checkAllHandlings(ReviewAnswerer answers) {
        SeededBug writes = Review.requireSeededBug("tagstorage-mprotect-race-writes-tags");
        SeededBug skips = Review.requireSeededBug("tagstorage-mprotect-race-loses-tags");
        return List.of(
                new CopyRace("writes them anyway", answers.replayOrSearch(writes)),
                new CopyRace("skips them", answers.replayOrSearch(skips)),
                new CopyRace("saves them by PFN", answers.searchForAnyFailure(Designs.reference(), writes.preset())),
                new CopyRace("as in v3", answers.searchForAnyFailure(TagStorageDesign.V3, writes.preset())));
    }
}
