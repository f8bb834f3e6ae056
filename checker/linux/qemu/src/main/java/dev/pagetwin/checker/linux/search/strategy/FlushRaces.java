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
 * Looks for missing TLB flushes, by racing two calls on two CPUs. One CPU is suspended during a TLB flush: it has
 * cleared PTEs, which TLBs may still hold. Meanwhile the other CPU runs a call on the same pages. A guest with one CPU
 * never shows this window, since the flush happens under a spinlock, or a context switch completes it.
 *
 * <p>The <em>tested call</em> is taken from an earlier test of the search, a {@link Transition}. It races against a
 * <em>partner</em> of the opposite kind. A call that revokes access races against reclaim. A call that unmaps pages
 * through the reverse map races against {@code MADV_DONTNEED}.
 *
 * <p>This class chooses the tested call and some states of memory. An {@link InFlush} job then runs the race.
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
    private static boolean revokesAccess(Move move) {
        return REVOKERS.contains(move.type());
    }

    @Override
    public @Nullable Job next() {
        Transition transition = planner.mayUseTwoCpus() ? queue.nextTransition() : null;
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
        return new InFlush(states, transition.move(), planner.dice().nextSeed());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
    }

    /**
     * The job that races the tested call against its partner, several times.
     *
     * @param states the states of memory to choose from. The job uses the first in which the tested call runs code that
     *     the patch changes. If there is no such state, it uses the last
     * @param move the tested call, with its pages given relative to the folio under test
     */
    record InFlush(List<State> states, Move move, long seed) implements Job {
        private static final int CPUS = 2;
        /** How often a job runs its race. Each run has its own timing, and is called a schedule. */
        private static final int SCHEDULES = 12;

        /**
         * Normally the partner is the call that is suspended in its flush. In the schedule with this index the
         * tested call is suspended instead, since the patch may affect either role.
         */
        private static final int SWAPPED_SCHEDULE = 1;

        @Override
        public void run(Worker worker) {
            Move preferred = preferredForm();
            for (State state : states) {
                AddressSpace space = AddressSpace.of(worker.kernels().features(), state);
                if (space == null) {
                    continue;
                }
                boolean hasRaced = tryRace(worker, state, space, preferred) || tryRace(worker, state, space, move);
                if (hasRaced) {
                    return;
                }
            }
        }

        /**
         * Returns the form of the tested call that is tried before the original. Process 0 makes it. If the call
         * revokes access, this form covers only the head page: flushing further pages would hide a missing flush.
         */
        private Move preferredForm() {
            Part part = revokesAccess(move) ? Part.HEAD : Part.WHOLE;
            return new Move(move.call().with(Arg.MM, 0), part, move.to());
        }

        /**
         * Races one form of the tested call in one state, and returns true. Returns false without racing if the race
         * is impossible, or if the call runs no changed code.
         */
        private boolean tryRace(Worker worker, State state, AddressSpace space, Move form) {
            Call testedCall = RaceRunner.adaptToThread(space.place(form), /* thread= */ 0);
            Call partnerCall =
                    RaceRunner.adaptToThread(space.place(partner().with(Arg.MM, testedCall.mm())), /* thread= */ 1);
            Race race = Race.of(space, CPUS, List.of(testedCall, partnerCall));
            if (race == null) {
                return false;
            }
            // The profile records what the tested call runs, and when, without a race.
            Profile profile = worker.profile(race.prefix(), testedCall);
            boolean mustRunPatch =
                    !isLastResort(state, space, form) && worker.kernels().hasChangedCode();
            if (profile == null || (mustRunPatch && !profile.runsPatch())) {
                return false;
            }
            Race swapped = Race.of(space, CPUS, List.of(partnerCall, testedCall));
            runSchedules(worker, state, race, swapped, profile);
            return true;
        }

        /** Whether this is the original call in the last state. That is raced even if it runs no changed code. */
        private boolean isLastResort(State state, AddressSpace space, Move form) {
            return state.equals(states.get(states.size() - 1)) && space.place(form).equals(space.place(move));
        }

        /** Returns the call to race against: reclaim for a revoking call, and else {@code MADV_DONTNEED}. */
        private Move partner() {
            return revokesAccess(move)
                    ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                    : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
        }

        /**
         * Runs the race with several timings, until it fails. In a race, the first call is interrupted, and the
         * second is suspended in its flush.
         *
         * @param race has the tested call first
         * @param swapped has the partner first. Null if that order is impossible
         */
        private void runSchedules(Worker worker, State state, Race race, @Nullable Race swapped, Profile profile) {
            Dice dice = new Dice(seed);
            RaceRunner runner = new RaceRunner(worker, state, dice);
            for (int i = 0; i < SCHEDULES && !worker.hasSpentOrMustStop(RaceRunner.JOB_STEPS); i++) {
                Race timed;
                if (i == SWAPPED_SCHEDULE && swapped != null) {
                    timed = swapped;
                } else {
                    // Interrupt the tested call just before its changed code. Interrupts arrive late, so ask earlier.
                    int delay = profile.drawBeforePatch(dice) - worker.interruptLatency(CPUS);
                    timed = race.withTiming(delay, /* resume= */ 0);
                }
                // The race's second call is suspended in its n-th flush, mostly the first.
                int nthFlush = dice.of(1, 1, 1, 1, 2, 3, 4);
                worker.count(Counter.IN_FLUSH, 1);
                boolean passed = runner.run(timed.suspendedInFlush(nthFlush), profile);
                if (!passed) {
                    return;
                }
            }
        }
    }
}
