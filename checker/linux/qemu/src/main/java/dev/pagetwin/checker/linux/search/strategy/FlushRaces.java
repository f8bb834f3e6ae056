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
 * Looks for missing TLB flushes: one CPU is suspended in a flush while the other runs a call on the same pages. A guest
 * with one CPU never shows this window, since the flush happens under a spinlock, or a context switch completes it.
 *
 * <p>A call that revokes access races against reclaim, and one that unmaps through the rmap against
 * {@code MADV_DONTNEED}. For example, to test mprotect:
 *
 * <ol>
 *   <li>The first thread begins the mprotect, and is interrupted just before the code that the patch changes.
 *   <li>The second thread reclaims the pages. It clears their PTEs, and is suspended in its TLB flush.
 *   <li>The mprotect continues. It finds the PTEs cleared, but must not return while a TLB still holds them.
 * </ol>
 */
final class FlushRaces implements Source {
    /** Calls that find PTEs through the reverse map, and defer their flush. */
    private static final Set<CallType> UNMAPPERS =
            EnumSet.of(CallType.RECLAIM, CallType.PAGEOUT, CallType.MIGRATE, CallType.SPLIT);

    /** Calls that revoke access, and so must complete a deferred flush. */
    private static final Set<CallType> REVOKERS =
            EnumSet.of(CallType.MUNMAP, CallType.MPROTECT, CallType.MREMAP, CallType.DONTNEED, CallType.FREE);

    private static final List<String> SIZES_FOR_REVOKERS = List.of("small", "mthp");

    /** A contpte block, of which the partner zaps one page. */
    private static final List<String> SIZES_FOR_UNMAPPERS = List.of("contpte");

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

    private static boolean revokesAccess(Move move) {
        return REVOKERS.contains(move.type());
    }

    @Override
    public @Nullable Job next() {
        Transition transition = planner.mayUseTwoCpus() ? queue.nextTransition() : null;
        if (transition == null) {
            return null;
        }
        List<State> states = simpleStatesFor(transition.move());
        states.add(transition.from());
        return new InFlush(states, transition.move(), planner.dice().nextSeed());
    }

    /** Tried before the earlier test's state, because few states have a PTE that suits the race. */
    private List<State> simpleStatesFor(Move tested) {
        List<String> folioSizes = revokesAccess(tested) ? SIZES_FOR_REVOKERS : SIZES_FOR_UNMAPPERS;
        List<State> states = new ArrayList<>();
        for (String size : folioSizes) {
            State state = State.parse("folio=" + size);
            // One time in six, a state is skipped, so that the later states get races too.
            if (planner.corpus().validStartStates().contains(state.start())
                    && !planner.dice().oneIn(6)) {
                states.add(state);
            }
        }
        return states;
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
    }

    /**
     * Races in the first of {@code states} in which the call runs changed code, or else in the last. Without a patch,
     * it uses the first in which the race is possible.
     */
    record InFlush(List<State> states, Move move, long seed) implements Job {
        private static final int CPUS = 2;
        private static final int RUNS = 12;

        /** The two calls swap roles in one run, since the patch may affect either role. */
        private static final int RUN_WITH_SWAPPED_ROLES = 1;

        /** The value of {@link Arg#RESUME} with which no count of instructions stops the second thread. */
        private static final int NO_INTERRUPT = 0;

        @Override
        public void run(Worker worker) {
            Move simplified = simplifiedMove();
            for (State state : states) {
                AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
                if (space == null) {
                    continue;
                }
                for (Move tested : List.of(simplified, move)) {
                    ProfiledRace race = prepareRace(worker, state, space, tested);
                    if (race != null) {
                        runRepeatedly(worker, state, race);
                        return;
                    }
                }
            }
        }

        /**
         * A call that revokes access covers only the head page, because flushing further pages would hide a missing
         * flush.
         */
        private Move simplifiedMove() {
            Part part = revokesAccess(move) ? Part.HEAD : Part.WHOLE;
            return new Move(move.call().with(Arg.MM, 0), part, move.to());
        }

        /**
         * {@code partnerFirst} is null if the calls cannot race in that order. {@code profile} is of the tested call
         * without a race.
         */
        private record ProfiledRace(
                Race testedFirst, @Nullable Race partnerFirst, Profile profile) {}

        /** Returns null if the race is impossible, or not worth running. */
        private @Nullable ProfiledRace prepareRace(Worker worker, State state, AddressSpace space, Move tested) {
            Call testedCall = RaceRunner.adaptToThread(space.place(tested), /* thread= */ 0);
            Call partnerCall =
                    RaceRunner.adaptToThread(space.place(partner().with(Arg.MM, testedCall.mm())), /* thread= */ 1);
            Race testedFirst = Race.of(space, CPUS, List.of(testedCall, partnerCall));
            if (testedFirst == null) {
                return null;
            }
            Profile profile = worker.profile(testedFirst.prefix(), testedCall);
            boolean mustRunPatch =
                    !isEarlierTest(state, space, tested) && worker.kernels().hasChangedCode();
            if (profile == null || (mustRunPatch && !profile.runsPatch())) {
                return null;
            }
            Race partnerFirst = Race.of(space, CPUS, List.of(partnerCall, testedCall));
            return new ProfiledRace(testedFirst, partnerFirst, profile);
        }

        private boolean isEarlierTest(State state, AddressSpace space, Move tested) {
            State earlierState = states.getLast();
            return state.equals(earlierState) && space.place(tested).equals(space.place(move));
        }

        private Move partner() {
            return revokesAccess(move)
                    ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                    : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
        }

        private void runRepeatedly(Worker worker, State state, ProfiledRace race) {
            Dice dice = new Dice(seed);
            RaceRunner runner = new RaceRunner(worker, state, dice);
            Race partnerFirst = race.partnerFirst();
            for (int run = 0; run < RUNS && !worker.hasSpentOrMustStop(RaceRunner.JOB_STEPS); run++) {
                Race timed;
                if (run == RUN_WITH_SWAPPED_ROLES && partnerFirst != null) {
                    timed = partnerFirst;
                } else {
                    // Interrupt the tested call just before its changed code. Interrupts arrive late, so ask earlier.
                    int delay = race.profile().drawBeforePatch(dice) - worker.interruptLatency(CPUS);
                    timed = race.testedFirst().withTiming(delay, NO_INTERRUPT);
                }
                int nthFlush = drawFlushNumber(dice);
                worker.count(Counter.IN_FLUSH, 1);
                boolean passed = runner.run(timed.suspendedInFlush(nthFlush), race.profile());
                if (!passed) {
                    return;
                }
            }
        }

        private static int drawFlushNumber(Dice dice) {
            return dice.of(1, 1, 1, 1, 2, 3, 4);
        }
    }
}
