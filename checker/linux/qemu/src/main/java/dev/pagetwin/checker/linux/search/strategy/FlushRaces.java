package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks for missing TLB flushes, with races on two CPUs. One CPU is suspended during a TLB flush: it has cleared PTEs,
 * which TLBs may still hold. Meanwhile the other CPU makes a call on the same pages. A guest with one CPU never shows
 * this window, since the flush happens under a spinlock, or a context switch completes it.
 *
 * <p>A call from the corpus is paired with a call of the opposite kind: a call that revokes access races against
 * reclaim, and a call that unmaps pages through the reverse map races against {@code MADV_DONTNEED}.
 */
final class FlushRaces implements Source {
    private static final int CPUS = 2;
    private static final int SCHEDULES = 12;

    /**
     * A schedule is one run of a race with one timing. In the schedule with this index, the two calls swap threads,
     * since the patch may affect either role.
     */
    private static final int SWAPPED_SCHEDULE = 1;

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

    @Override
    public @Nullable Job next() {
        Transition transition = planner.mayUseTwoCpus() ? queue.poll() : null;
        if (transition == null) {
            return null;
        }
        // The race needs a suitable PTE: reclaim must be able to take it, or it must lie outside a contpte block. Few
        // states have such a PTE, so simple states are tried before the transition's own state.
        List<String> sizes =
                REVOKERS.contains(transition.move().type()) ? List.of("small", "mthp") : List.of("contpte");
        List<State> states = new ArrayList<>();
        for (String size : sizes) {
            State simpleState = State.parse("folio=" + size);
            if (planner.corpus().validStartStates().contains(simpleState.start())
                    && !planner.dice().oneIn(6)) {
                states.add(simpleState);
            }
        }
        states.add(transition.from());
        return new InFlush(states, transition.move(), planner.dice().nextSeed());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
    }

    /**
     * The job that runs the schedules of one race. It uses the first of {@code states} in which the call runs the
     * patch. If there is no such state, it uses the last state.
     */
    record InFlush(List<State> states, Move move, long seed) implements Job {
        @Override
        public void run(Worker worker) {
            // A revoking call gets one page, since the flush of its other pages would hide a missing flush.
            Part part = REVOKERS.contains(move.type()) ? Part.HEAD : Part.WHOLE;
            Move preferred = new Move(move.call().with(Arg.MM, 0), part, move.to());
            for (State state : states) {
                AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
                if (space != null
                        && (tryRace(worker, state, space, preferred) || tryRace(worker, state, space, move))) {
                    return;
                }
            }
        }

        /** Returns false, and runs no schedule, if the race is impossible or misses the patch. */
        private boolean tryRace(Worker worker, State state, AddressSpace space, Move variant) {
            Call testedCall = RaceRunner.adaptToThread(space.place(variant), /* thread= */ 0);
            Call partnerCall =
                    RaceRunner.adaptToThread(space.place(partner().with(Arg.MM, testedCall.mm())), /* thread= */ 1);
            Race race = Race.of(space, CPUS, List.of(testedCall, partnerCall));
            if (race == null) {
                return false;
            }
            Profile profile = worker.profile(race.path(), testedCall);
            // The last attempt is the original move in the last state. It runs even if it misses the patch.
            boolean lastResort = state.equals(states.get(states.size() - 1))
                    && space.place(variant).equals(space.place(move));
            if (profile == null || (!lastResort && worker.kernels().hasChangedCode() && !profile.runsPatch())) {
                return false;
            }
            runSchedules(worker, state, race, Race.of(space, CPUS, List.of(partnerCall, testedCall)), profile);
            return true;
        }

        /** Returns the call to race against: reclaim for a revoking call, and else {@code MADV_DONTNEED}. */
        private Move partner() {
            return REVOKERS.contains(move.type())
                    ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                    : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
        }

        private void runSchedules(Worker worker, State state, Race race, @Nullable Race swapped, Profile profile) {
            Dice dice = new Dice(seed);
            RaceRunner runner = new RaceRunner(worker, state, dice);
            for (int i = 0; i < SCHEDULES && !worker.hasSpentOrMustStop(RaceRunner.JOB_STEPS); i++) {
                // An interrupt arrives later than its delay, so the latency is subtracted.
                Race timed = i == SWAPPED_SCHEDULE && swapped != null
                        ? swapped
                        : race.withTiming(
                                profile.drawBeforePatch(dice) - worker.interruptLatency(CPUS), /* resume= */ 0);
                int nthFlush = dice.of(1, 1, 1, 1, 2, 3, 4);
                worker.count(Counter.IN_FLUSH, 1);
                if (!runner.run(timed.suspendedInFlush(nthFlush), profile)) {
                    return;
                }
            }
        }
    }
}
