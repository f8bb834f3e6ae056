package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.random.RandomSearch;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Remembers the known failures that a {@link RandomCheck} has met. It reports them, but goes on. */
final class KnownFailureLog {
    private final Predicate<RandomSearch.FailingRun> isKnown;
    private final Set<String> signatures = new TreeSet<>();

    KnownFailureLog(Predicate<RandomSearch.FailingRun> isKnown) {
        this.isKnown = isKnown;
    }

    /** Thread-safe. */
    boolean isNew(RandomSearch.FailingRun found) {
        return !isKnown.test(found);
    }

    void add(RandomSearch.FailingRun found) {
        signatures.add(FailureResults.signature(found.divergence()));
    }

    Set<String> signatures() {
        return signatures;
    }
}
