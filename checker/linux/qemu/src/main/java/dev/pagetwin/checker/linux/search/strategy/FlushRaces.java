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
 * Runs a call on one CPU while the other is stopped in a TLB flush: PTEs are cleared, and TLBs still hold them. On one
 * CPU that never shows, since the flush is under a spinlock or a context switch completes it.
 */
final class FlushRaces implements Source {
    private static final int CPUS = 2;
    private static final int SCHEDULES = 12;

    /**
     * The schedule in which the calls swap their roles, since the patch may also be on the side that owes the flush.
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
        this.queue = CorpusQueue.repeating(planner.corpus(), FlushRaces::flushes);
    }

    private static boolean flushes(Transition transition) {
        CallType type = transition.move().type();
        return RacePlanner.mayRace(transition) && (REVOKERS.contains(type) || UNMAPPERS.contains(type));
    }

    @Override
    public @Nullable Job next() {
        Transition transition = planner.mayUseTwoCpus() ? queue.poll() : null;
        if (transition == null) {
            return null;
        }
        // Most states have no PTE that reclaim can take, or that is unfolded. So plain states come first.
        List<String> sizes =
                REVOKERS.contains(transition.move().type()) ? List.of("small", "mthp") : List.of("contpte");
        List<State> states = new ArrayList<>();
        for (String size : sizes) {
            State plain = State.parse("folio=" + size);
            if (planner.corpus().valid().contains(plain.start())
                    && !planner.dice().oneIn(6)) {
                states.add(plain);
            }
        }
        states.add(transition.from());
        return new InFlush(states, transition.move(), planner.dice().seed());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
    }

    /** Races in the first of the states in which the call runs the patch, or else in the last. */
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
            Call own = RaceRunner.forThread(space.place(variant), 0);
            Call other = RaceRunner.forThread(space.place(partner().with(Arg.MM, own.mm())), 1);
            Race race = Race.of(space, CPUS, List.of(own, other));
            if (race == null) {
                return false;
            }
            Profile profile = worker.profile(race.path(), own);
            boolean lastResort = state.equals(states.get(states.size() - 1))
                    && space.place(variant).equals(space.place(move));
            if (profile == null || !lastResort && worker.kernels().directed() && !profile.runsPatch()) {
                return false;
            }
            runSchedules(worker, state, race, Race.of(space, CPUS, List.of(other, own)), profile);
            return true;
        }

        private Move partner() {
            return REVOKERS.contains(move.type())
                    ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                    : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
        }

        private void runSchedules(Worker worker, State state, Race race, @Nullable Race swapped, Profile profile) {
            Dice dice = new Dice(seed);
            RaceRunner runner = new RaceRunner(worker, state, dice);
            for (int i = 0; i < SCHEDULES && !worker.spent(RaceRunner.JOB_STEPS); i++) {
                Race timed = i == SWAPPED_SCHEDULE && swapped != null
                        ? swapped
                        : race.at(profile.drawBeforePatch(dice) - worker.latency(CPUS), 0);
                int nthFlush = dice.of(1, 1, 1, 1, 2, 3, 4);
                worker.count(Counter.IN_FLUSH, 1);
                if (!runner.run(timed.inFlush(nthFlush), profile)) {
                    return;
                }
            }
        }
    }
}
