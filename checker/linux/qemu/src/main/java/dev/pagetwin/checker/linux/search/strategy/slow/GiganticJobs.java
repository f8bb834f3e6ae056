// SPDX-License-Identifier: Apache-2.0
package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Repeats transitions on smaller hugetlb pages with a gigantic page. */
final class GiganticJobs {
    private static final int PROGRAMS_PER_JOB = 8;

    private final LargeGuestPrograms largeGuestPrograms;
    private final CorpusQueue hugetlbTransitions;

    GiganticJobs(Corpus corpus) {
        this.largeGuestPrograms = new LargeGuestPrograms(corpus.kernels().features(), corpus.validStartStates());
        this.hugetlbTransitions = CorpusQueue.once(
                corpus, transition -> transition.program().uses(Arg.HUGETLB) && transition.hasNoInjectedFailure());
    }

    @Nullable
    SlowJob poll() {
        List<Program> programs = new ArrayList<>();
        while (programs.size() < PROGRAMS_PER_JOB) {
            Transition transition = hugetlbTransitions.nextTransition();
            if (transition == null) {
                break;
            }
            Program program = largeGuestPrograms.withGiganticPage(transition.after());
            if (program != null) {
                programs.add(program);
            }
        }
        return programs.isEmpty() ? null : new SlowJob(SlowPath.GIGANTIC, programs, /* checksLeaks= */ false);
    }

    long waitingTransitions() {
        return hugetlbTransitions.waitingCount();
    }
}
