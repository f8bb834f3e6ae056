package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The exhaustive searches of the cores within a check. A core is a cut-down specification of one subsystem.
 *
 * @param summary says what has passed, or why nothing was searched; empty for {@link #NONE}, or if a search has not
 *     passed
 * @param searches the searches in their order; only the last one can have failed or be incomplete
 */
public record CoreReport(String summary, List<CoreSearch> searches) {
    /** No core was searched: the check is not a full self-test, or has already failed or been interrupted. */
    public static final CoreReport NONE = new CoreReport("", List.of());

    /** The search that has not passed, or null. */
    public @Nullable CoreSearch firstNotPassed() {
        return searches.stream()
                .filter(search -> !search.exhausted())
                .findFirst()
                .orElse(null);
    }
}
