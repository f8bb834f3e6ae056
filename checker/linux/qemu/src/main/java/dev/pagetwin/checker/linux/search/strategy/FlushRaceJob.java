package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A job of {@link FlushRaces}. It races the tested call against a partner on two CPUs, several times. Each time, one of
 * the two calls is suspended in a TLB flush while the other goes on.
 *
 * @param states the states of memory to choose from. The job uses the first in which the tested call runs code that the
 *     patch changes. If there is no such state, it uses the last
 * @param move the tested call, with its pages given relative to the folio under test
 */
record FlushRaceJob(List<State> states, Move move, long randomSeed) implements Job {
    private static final int CPUS = 2;
    /** How often a job runs its race. Each run has its own timing, and is called a schedule. */
    private static final int SCHEDULES = 12;

    /**
     * Normally the partner is the call that is suspended in its flush. In the schedule with this index the tested call
     * is suspended instead, since the patch may affect either role.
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
     * Returns the form of the tested call that is tried before the original. Process 0 makes it. If the call revokes
     * access, this form covers only the head page: flushing further pages would hide a missing flush.
     */
    private Move preferredForm() {
        Part part = FlushRaces.revokesAccess(move) ? Part.HEAD : Part.WHOLE;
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
        return FlushRaces.revokesAccess(move)
                ? Move.of(Call.of(CallType.RECLAIM), Part.WHOLE)
                : Move.of(Call.of(CallType.DONTNEED), Part.TAIL);
    }

    /**
     * Runs the race with several timings, until it fails. In a race, the first call is interrupted, and the second is
     * suspended in its flush.
     *
     * @param race has the tested call first
     * @param swapped has the partner first. Null if that order is impossible
     */
    private void runSchedules(Worker worker, State state, Race race, @Nullable Race swapped, Profile profile) {
        Dice dice = new Dice(randomSeed);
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
