package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.PagingRules;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks states that differ from the base against the {@link PagingRules}, on top of the search's budget. */
final class PagingChecksOfDifferences implements Source {
    /** Only one job of this source runs at a time, so a job is large enough to keep up with the search. */
    private static final int PROGRAMS_PER_JOB = 30;

    private final Capabilities kernel;
    private final DifferingStates differingStates;

    PagingChecksOfDifferences(Corpus corpus) {
        this.kernel = corpus.kernels().features();
        this.differingStates = corpus.differingStates();
    }

    @Override
    public @Nullable Job next() {
        List<Program> programs = new ArrayList<>();
        while (programs.size() < PROGRAMS_PER_JOB) {
            State state = differingStates.nextForPagingRules();
            if (state == null) {
                break;
            }
            State from = state.moveCount() == 0 ? state : state.beforeLastMove();
            programs.addAll(PagingJob.programsFor(kernel, from, state.lastMove()));
        }
        return programs.isEmpty() ? null : new PagingJob(programs);
    }

    @Override
    public boolean steersSearch() {
        return false;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of(
                "states that differ from the base, and were not held to the rules on reclaim and mlock",
                differingStates.countWaitingForPagingRules());
    }
}
