package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a {@link LeakCheck} for each transition with an injected failure that {@link FaultInjection} has added to the
 * corpus.
 */
final class ErrorPathLeakChecks implements Source {
    private final Capabilities kernel;
    private final CorpusQueue queue;

    ErrorPathLeakChecks(Corpus corpus) {
        this.kernel = corpus.kernels().features();
        this.queue = CorpusQueue.once(
                corpus, transition -> transition.move().hasInjectedFailure() && transition.wasEffectChecked());
    }

    /**
     * Returns a job with a single program, since an injected failure hits the same place only in the first program of a
     * batch.
     */
    @Override
    public @Nullable Job next() {
        return LeakCheck.of(queue.next(1), kernel);
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("leak checks of error paths", queue.waitingCount());
    }
}
