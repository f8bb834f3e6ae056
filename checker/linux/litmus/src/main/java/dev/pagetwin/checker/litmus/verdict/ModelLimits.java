package dev.pagetwin.checker.litmus.verdict;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What pagetwin's model could not do in a litmus test.
 *
 * @param whyRunsWereLeftOut says which runs were not made, and why; null if all were made
 * @param factsMissingFromModel the values, such as {@code data}, that the test asks for, but that the model reports in
 *     no run
 * @param caveats remarks on what was left untested, which the message of a PASS must include
 */
public record ModelLimits(
        @Nullable String whyRunsWereLeftOut, List<String> factsMissingFromModel, List<String> caveats) {
    /** No limits, as for a test on a real kernel. */
    public static final ModelLimits NONE = new ModelLimits(null, List.of(), List.of());
}
