package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A reviewer's question about a patch series.
 *
 * @param property the invariant at risk
 * @param bug the bug that the question uncovers, or null
 * @param asPosted for a question without a bug, whether to search the unfixed series. That is possible if the preset
 *     reaches none of the series' bugs
 */
public record Concern(
        String question,
        String property,
        String preset,
        @Nullable SeededBug bug,
        boolean asPosted) {
    Concern(String question, SeededBug bug) {
        this(question, bug.property(), bug.preset(), bug, /* asPosted= */ false);
    }

    /** A question expected to pass on the series as posted. */
    static Concern passingAsPosted(String question, String property, String preset) {
        return new Concern(question, property, preset, /* bug= */ null, /* asPosted= */ true);
    }

    /** A question expected to pass once the series' known bugs are fixed. */
    static Concern passingOnceFixed(String question, String property, String preset) {
        return new Concern(question, property, preset, /* bug= */ null, /* asPosted= */ false);
    }

    static Concern uncovering(String question, String bugId) {
        return new Concern(question, Review.requireSeededBug(bugId));
    }

    /**
     * For a bug whose steps might harm a released kernel. Such steps must not be committed (see
     * counterexamples/README.md), so a search of this design and preset must find them.
     *
     * @param property the check that must fail, or {@link SeededBug#AGREEMENT} if any failure counts
     */
    static Concern uncoveringWithheld(
            String question, String bugId, Design design, String preset, Compare compare, String property) {
        SeededBug bug = new SeededBug(
                bugId, /* category= */ design.name(), preset, compare, property, /* origin= */ question, design);
        return new Concern(question, bug);
    }
}
