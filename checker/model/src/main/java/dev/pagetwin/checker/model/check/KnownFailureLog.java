package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.random.RandomSearch;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Tells known failures from new ones, and remembers the known failures that a {@link RandomCheck} has met. A failure is
 * <em>known</em> if, for example, the user has listed it in a baseline file. The check reports it, but goes on.
 */
final class KnownFailureLog {
    private final Predicate<RandomSearch.FailingRun> isKnown;
    private final Set<String> signatures = new TreeSet<>();

    KnownFailureLog(Predicate<RandomSearch.FailingRun> isKnown) {
        this.isKnown = isKnown;
    }

    /** Whether a failure is not known. This method is thread-safe. */
    boolean isNew(RandomSearch.FailingRun found) {
        return !isKnown.test(found);
    }

    /** Remembers a known failure for the report. */
    void add(RandomSearch.FailingRun found) {
        signatures.add(FailureResults.signature(found.divergence()));
    }

    /** The known failures so far, each as the text that a baseline file has for it. */
    Set<String> signatures() {
        return signatures;
    }
}
