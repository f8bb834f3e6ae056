package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks for missing TLB flushes, by racing two calls on two CPUs. One CPU is suspended during a TLB flush: it has
 * cleared PTEs, which TLBs may still hold. Meanwhile the other CPU runs a call on the same pages. A guest with one CPU
 * never shows this window, since the flush happens under a spinlock, or a context switch completes it.
 *
 * <p>The <em>tested call</em> is taken from an earlier test of the search, a {@link Transition}. It races against a
 * <em>partner</em> of the opposite kind. A call that revokes access races against reclaim. A call that unmaps pages
 * through the reverse map races against {@code MADV_DONTNEED}.
 *
 * <p>This class chooses the tested call and some states of memory. A {@link FlushRaceJob} then runs the race.
 */
final class FlushRaces implements Source {
    /** Calls that find PTEs through the reverse map, and defer their flush. */
    private static final Set<CallType> UNMAPPERS =
            EnumSet.of(CallType.RECLAIM, CallType.PAGEOUT, CallType.MIGRATE, CallType.SPLIT);

    /** Calls that revoke access, and so must complete a deferred flush. */
    private static final Set<CallType> REVOKERS =
            EnumSet.of(CallType.MUNMAP, CallType.MPROTECT, CallType.MREMAP, CallType.DONTNEED, CallType.FREE);

    private final RacePlanner planner;
    private final CorpusQueue queue;

    FlushRaces(RacePlanner planner) {
        this.planner = planner;
        this.queue = CorpusQueue.repeating(planner.corpus(), FlushRaces::involvesFlush);
    }

    private static boolean involvesFlush(Transition transition) {
        CallType type = transition.move().type();
        return RacePlanner.mayRace(transition) && (REVOKERS.contains(type) || UNMAPPERS.contains(type));
    }

    /** Whether a tested call is of the kind that revokes access. The other kind unmaps through the reverse map. */
    static boolean revokesAccess(Move move) {
        return REVOKERS.contains(move.type());
    }

    @Override
    public @Nullable Job next() {
        Transition transition = planner.mayUseTwoCpus() ? queue.poll() : null;
        if (transition == null) {
            return null;
        }
        // The race needs a suitable PTE, such as one that reclaim can take, or one outside a contpte block. Few states
        // of memory have such a PTE. So the job first tries simple states, in which only the folio size is set, and
        // then the state of the earlier test.
        List<String> sizes = revokesAccess(transition.move()) ? List.of("small", "mthp") : List.of("contpte");
        List<State> states = new ArrayList<>();
        for (String size : sizes) {
            State simpleState = State.parse("folio=" + size);
            // One time in six, a simple state is skipped, so that the later states get races too.
            if (planner.corpus().validStartStates().contains(simpleState.start())
                    && !planner.dice().oneIn(6)) {
                states.add(simpleState);
            }
        }
        states.add(transition.from());
        return new FlushRaceJob(states, transition.move(), planner.dice().nextSeed());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
    }
}
