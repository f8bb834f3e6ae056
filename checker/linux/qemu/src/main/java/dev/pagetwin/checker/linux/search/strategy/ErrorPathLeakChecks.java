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

/**
 * Checks the kernel's error paths for memory leaks. {@link FaultInjection} tests calls with a failing allocation or a
 * SIGKILL. The search records each tested call as a {@link Transition} in the {@link Corpus}, its store of results.
 * This class takes the novel ones with such a failure, and has each repeated once in a {@link LeakCheck}.
 */
final class ErrorPathLeakChecks implements Source {
    private final Capabilities kernelFeatures;
    private final CorpusQueue queue;

    ErrorPathLeakChecks(Corpus corpus) {
        this.kernelFeatures = corpus.kernels().features();
        this.queue = CorpusQueue.once(corpus, ErrorPathLeakChecks::needsLeakCheck);
    }

    /**
     * Whether a call had an injected failure and its effect was checked. The search leaves a call's effect
     * unchecked only if the call has missed the patch.
     */
    private static boolean needsLeakCheck(Transition transition) {
        return transition.move().hasInjectedFailure() && transition.wasEffectChecked();
    }

    /**
     * Returns a job with a single program. A leak check can run several programs in one boot, but earlier programs
     * change the kernel's state and timing. The failure would then be injected at another point of the call, and test
     * another error path.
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
