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
 * Looks for race bugs by running the same pairs of calls with many timings. {@link ManyStates} is the counterpart that
 * varies the state of memory instead.
 *
 * <p>Each job takes a call and its state from an earlier test of the search, a {@link Transition}. It races this
 * <em>tested call</em> against other calls, its <em>partners</em>. Each pair runs several times. Such a run is a
 * <em>schedule</em>: it has a random choice of which call is interrupted, at what moment, and whether the other call is
 * interrupted too. Some jobs use two CPUs.
 */
final class ManySchedules implements Source {
    private static final int SCHEDULES_PER_PARTNER = 4;

    /**
     * A placeholder in the list of partners. A state of memory is built by a sequence of calls, and this stands for the
     * last of them. The tested call interrupts that call, and so runs while the state is only half built.
     */
    private static final Move LAST_CALL_OF_STATE = Move.NO_CALL;

    private final RacePlanner planner;
    private final CorpusQueue queue;
    /** How many jobs this source has created. */
    private int jobs;
    /** For the report: an estimate of how many different schedules exist for the races that have run. */
    private long possibleSchedules;

    ManySchedules(RacePlanner planner) {
        this.planner = planner;
        this.queue = CorpusQueue.repeating(planner.corpus(), RacePlanner::mayRace);
    }

    @Override
    public @Nullable Job next() {
        Transition transition = queue.nextTransition();
        if (transition == null) {
            return null;
        }
        Dice dice = planner.dice();
        List<Move> partners = new ArrayList<>(planner.partners(this, transition, transition.from()));
        // The tested call also races against itself, and in one job of three it does so twice.
        partners.add(transition.move());
        partners.add(dice.oneIn(3) ? transition.move() : LAST_CALL_OF_STATE);
        jobs++;
        int cpus = SearchBudget.cpusForJob(jobs, planner.corpus().kernels().features());
        // A job may use up its budget before its last partners. Shuffling gives each partner the same chance.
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

    /**
     * The job that runs a few schedules of the tested call against each partner.
     *
     * @param move the tested call. A {@link Move} gives its pages relative to the folio under test.
     */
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
                    // The first failing schedule ends the job. A bug that the unpatched kernel has too would otherwise
                    // be reported by many schedules.
                    if (race != null && !runner.runRandomSchedule(race)) {
                        return;
                    }
                }
            }
        }

        /**
         * Draws the order of the calls in a race. The first call in the list is interrupted, and a second thread then
         * makes the others. Returns null if the guest cannot run those calls at once.
         */
        private @Nullable Race drawRace(AddressSpace space, Move partner, Dice dice) {
            List<Call> stateCalls = space.program().calls();
            Call testedCall = RaceRunner.adaptToThread(space.place(move), /* thread= */ 0);
            Call lastStateCall = RaceRunner.adaptToThread(stateCalls.getLast(), /* thread= */ 1);
            if (partner.equals(LAST_CALL_OF_STATE)) {
                AddressSpace beforeLastCall =
                        space.rebuiltWith(space.program().setup(), stateCalls.subList(0, stateCalls.size() - 1));
                if (beforeLastCall != null) {
                    return Race.of(beforeLastCall, cpus, List.of(lastStateCall, testedCall));
                }
            }
            Call partnerCall = RaceRunner.adaptToThread(space.place(partner), /* thread= */ 1);
            if (dice.oneIn(3)) {
                return Race.of(space, cpus, List.of(partnerCall, testedCall));
            }
            if (dice.oneIn(6)) {
                // Provoke an ABA problem: the partner changes the page, and repeating the state's last call changes it
                // back.
                Call restoringCall = lastStateCall.with(Arg.MM, partnerCall.mm());
                return Race.of(space, cpus, List.of(testedCall, partnerCall, restoringCall));
            }
            return Race.of(space, cpus, List.of(testedCall, partnerCall));
        }
    }
}
