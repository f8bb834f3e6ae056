package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.model.bug.SeededBug;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A reviewer's question about a patch series.
 *
 * @param question a short paraphrase
 * @param property the invariant at risk
 * @param preset the name of the model configuration to search
 * @param bug the bug that the question uncovers, or null
 * @param asPosted whether to search the unfixed series; possible if the preset reaches none of its bugs
 */
public record Concern(
        String question,
        String property,
        String preset,
        @Nullable SeededBug bug,
        boolean asPosted) {
    /** A question that uncovers a bug. */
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
}
