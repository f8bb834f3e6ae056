package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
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
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Races the call of a transition from the corpus against other calls, its <em>partners</em>. Each pair runs with
 * several random <em>schedules</em>, which differ in the call that is interrupted, in the moment, and in whether there
 * is a second preemption. Some jobs use two CPUs. {@link ManyStates} is the counterpart that varies the state instead.
 */
final class ManySchedules implements Source {
    private static final int SCHEDULES_PER_PARTNER = 4;

    /**
     * As a partner, this stands for the last call that built the state. That call is then interrupted, and the tested
     * call runs while the state is only half built.
     */
    private static final Move LAST_CALL_OF_STATE = Move.NO_CALL;

    private final RacePlanner planner;
    private final CorpusQueue queue;
    private int jobs;
    /** An estimate of how many schedules the races so far have, for the report. */
    private long possibleSchedules;

    ManySchedules(RacePlanner planner) {
        this.planner = planner;
        this.queue = CorpusQueue.repeating(planner.corpus(), RacePlanner::mayRace);
    }

    @Override
    public @Nullable Job next() {
        Transition transition = queue.poll();
        if (transition == null) {
            return null;
        }
        Dice dice = planner.dice();
        List<Move> partners = new ArrayList<>(planner.partners(this, transition, transition.from()));
        // The call also races against itself.
        partners.add(transition.move());
        partners.add(dice.oneIn(3) ? transition.move() : LAST_CALL_OF_STATE);
        jobs++;
        int cpus = SearchBudget.cpusForJob(jobs, planner.corpus().kernels().features());
        // A job in a costly state ends before its last partner, so their order is random.
        return new Sample(transition.from(), transition.move(), dice.shuffled(partners), cpus, dice.nextSeed());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.learn(result);
        possibleSchedules += RacePlanner.possibleSchedules(result);
    }

    @Override
    public long possibleTests() {
        return possibleSchedules;
    }

    /** The job that runs a few schedules of {@code move} against each partner. */
    record Sample(State from, Move move, List<Move> partners, int cpus, long seed) implements Job {
        @Override
        public void run(Worker worker) {
            AddressSpace space = AddressSpace.of(worker.kernels().features(), from);
            if (space == null) {
                return;
            }
            Dice dice = new Dice(seed);
            RaceRunner runner = new RaceRunner(worker, from, dice);
            for (Move partner : partners) {
                for (int i = 0; i < SCHEDULES_PER_PARTNER && !worker.hasSpentOrMustStop(RaceRunner.JOB_STEPS); i++) {
                    Race race = drawRace(space, partner, dice);
                    // A failure ends the job, since a bug that the unpatched kernel has too would fail in many
                    // schedules.
                    if (race != null && !runner.runRandomSchedule(race)) {
                        return;
                    }
                }
            }
        }

        /**
         * Draws which call is interrupted, and which runs in the second thread. Returns null if the executor cannot run
         * that race.
         */
        private @Nullable Race drawRace(AddressSpace space, Move partner, Dice dice) {
            List<Call> stateCalls = space.program().calls();
            Call testedCall = RaceRunner.adaptToThread(space.place(move), /* thread= */ 0);
            Call previousCall = RaceRunner.adaptToThread(stateCalls.get(stateCalls.size() - 1), /* thread= */ 1);
            if (partner.equals(LAST_CALL_OF_STATE)) {
                AddressSpace earlier =
                        space.rebuiltWith(space.program().setup(), stateCalls.subList(0, stateCalls.size() - 1));
                if (earlier != null) {
                    return Race.of(earlier, cpus, List.of(previousCall, testedCall));
                }
            }
            Call partnerCall = RaceRunner.adaptToThread(space.place(partner), /* thread= */ 1);
            if (dice.oneIn(3)) {
                return Race.of(space, cpus, List.of(partnerCall, testedCall));
            }
            if (dice.oneIn(6)) {
                // ABA: the page changes, and returns to the state in which the first call found it.
                return Race.of(
                        space, cpus, List.of(testedCall, partnerCall, previousCall.with(Arg.MM, partnerCall.mm())));
            }
            return Race.of(space, cpus, List.of(testedCall, partnerCall));
        }
    }
}
