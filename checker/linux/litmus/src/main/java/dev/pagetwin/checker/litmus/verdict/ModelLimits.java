package dev.pagetwin.checker.litmus.verdict;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the model could not do in a litmus test. {@code whyRunsWereLeftOut} is null if all runs were made. The message
 * of a PASS must include the {@code caveats}.
 */
public record ModelLimits(
        @Nullable String whyRunsWereLeftOut, List<String> factsMissingFromModel, List<String> caveats) {
    /** No limits, as for a test on a real kernel. */
    public static final ModelLimits NONE = new ModelLimits(null, List.of(), List.of());
}
