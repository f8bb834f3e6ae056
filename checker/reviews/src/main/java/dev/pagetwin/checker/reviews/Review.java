package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel patch series and the questions that its reviewers asked.
 *
 * @param fixedSeries the series with its known bugs fixed, at which a search would otherwise stop
 * @param proposals the fixes proposed in the review, each of which is asked every question
 * @param alternatives designs that should have no bug, which are searched once in each preset
 */
public record Review(
        String name,
        Design postedSeries,
        Design fixedSeries,
        List<Design> proposals,
        List<Design> alternatives,
        List<Concern> concerns) {
    public static final List<Review> ALL = List.of(AdiReview.create(), Mte2020Review.create(), ContpteReview.create());

    static SeededBug requireSeededBug(String id) {
        SeededBug bug = SeededBugs.named(id);
        if (bug == null) {
            throw new IllegalStateException("no bug " + id);
        }
        return bug;
    }

    public static @Nullable Review named(String name) {
        return ALL.stream()
                .filter(review -> review.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** This review without its {@link #alternatives}, whose searches take most of the time. */
    public Review withoutAlternatives() {
        return new Review(name, postedSeries, fixedSeries, proposals, /* alternatives= */ List.of(), concerns);
    }

    public List<String> presets() {
        return concerns.stream().map(Concern::preset).distinct().toList();
    }
}
