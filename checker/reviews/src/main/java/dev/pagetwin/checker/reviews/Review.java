package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel patch series and the questions that its reviewers asked. {@link ReviewAnswerer} answers the questions by
 * searching the states of the model. {@link #ALL} lists the available reviews.
 *
 * <p>A {@link Design} is the model of one version of the series. A <em>preset</em>, such as {@code "tiny-pair"}, is a
 * small machine to search.
 *
 * @param name the name on the command line
 * @param postedSeries the series as it was posted
 * @param fixedSeries the series with its known bugs fixed. Some questions are checked on it, because a search of the
 *     posted series would stop at a known bug
 * @param proposals the fixes that were proposed during the review. Every question is asked again for each of them
 * @param alternatives designs that should have no bug. They are searched for any failure, once in each preset
 * @param concerns the questions
 */
public record Review(
        String name,
        Design postedSeries,
        Design fixedSeries,
        List<Design> proposals,
        List<Design> alternatives,
        List<Concern> concerns) {
    /** All available reviews. */
    public static final List<Review> ALL = List.of(AdiReview.create(), Mte2020Review.create(), ContpteReview.create());

    static SeededBug requireSeededBug(String id) {
        SeededBug bug = SeededBugs.named(id);
        if (bug == null) {
            throw new IllegalStateException("no bug " + id);
        }
        return bug;
    }

    /** The review with this name, or null. */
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

    /** The distinct presets that the questions use, in question order. */
    public List<String> presets() {
        return concerns.stream().map(Concern::preset).distinct().toList();
    }
}
