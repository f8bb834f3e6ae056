package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The searches of the cores in a check. Only the last can have failed or be incomplete, and {@code summary} is then
 * empty.
 */
public record CoreReport(String summary, List<CoreSearch> searches) {
    /** No core was searched: the check is not a full self-test, or has already failed or been interrupted. */
    public static final CoreReport NONE = new CoreReport("", List.of());

    public @Nullable CoreSearch firstNotPassed() {
        return searches.stream()
                .filter(search -> !search.exhausted())
                .findFirst()
                .orElse(null);
    }
}
