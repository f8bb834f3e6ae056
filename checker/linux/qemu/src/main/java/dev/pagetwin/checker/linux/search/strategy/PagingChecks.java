package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.PagingRules;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks novel transitions against the {@link PagingRules}, on top of the search's budget. */
final class PagingChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 3;

    private final Capabilities kernel;
    private final CorpusQueue queue;

    PagingChecks(Corpus corpus) {
        this.kernel = corpus.kernels().features();
        this.queue = CorpusQueue.once(
                corpus,
                transition -> transition.hasNoInjectedFailure()
                        && transition.wasEffectChecked()
                        && PagingRules.canJudge(transition.program()));
    }

    @Override
    public @Nullable Job next() {
        List<Program> programs = new ArrayList<>();
        for (Transition transition : queue.nextTransitions(TRANSITIONS_PER_JOB)) {
            programs.addAll(PagingJob.programsFor(kernel, transition.from(), transition.move()));
        }
        return programs.isEmpty() ? null : new PagingJob(programs);
    }

    @Override
    public boolean steersSearch() {
        return false;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("transitions not held to the rules on reclaim and mlock", queue.waitingCount());
    }
}
