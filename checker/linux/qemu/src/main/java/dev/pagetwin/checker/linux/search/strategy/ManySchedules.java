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
 * Races the call of a transition against other calls, its <em>partners</em>, with many schedules. A <em>schedule</em>
 * chooses which call is interrupted, when, and whether the other is interrupted too.
 */
final class ManySchedules implements Source {
    private static final int SCHEDULES_PER_PARTNER = 4;

    /** Stands for the last call that builds the state, so that the tested call runs while the state is half built. */
    private static final Move LAST_CALL_OF_STATE = Move.NO_CALL;

    private final RacePlanner planner;
    private final CorpusQueue queue;
    private int jobs;
    /** An estimate for the report, over the races that have run. */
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
         * The first call of the race is the interrupted one. Returns null if the guest cannot run the calls at once.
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
