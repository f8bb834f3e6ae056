package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Repeats each novel transition with an injected failure once in a {@link LeakCheck}. */
final class ErrorPathLeakChecks implements Source {
    private final Capabilities kernelFeatures;
    private final CorpusQueue queue;

    ErrorPathLeakChecks(Corpus corpus) {
        this.kernelFeatures = corpus.kernels().features();
        this.queue = CorpusQueue.once(corpus, ErrorPathLeakChecks::needsLeakCheck);
    }

    /** The search leaves a call's effect unchecked only if the call has missed the patch. */
    private static boolean needsLeakCheck(Transition transition) {
        return transition.move().hasInjectedFailure() && transition.wasEffectChecked();
    }

    /**
     * One program for each boot: earlier programs would change the kernel's state and timing, so the failure would be
     * injected at another point and test another error path.
     */
    @Override
    public @Nullable Job next() {
        return LeakCheck.of(queue.nextTransitions(1), kernelFeatures);
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("leak checks of error paths", queue.waitingCount());
    }
}
