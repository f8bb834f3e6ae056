package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult.PassedRace;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which races are repeated with a check for kernel memory leaks, a {@link LeakCheck}. Code that only a race
 * reaches usually retries or backs out, which is where references get lost.
 *
 * <p>A <em>schedule</em> is one run of a race, with one timing. Its <em>context</em> is a hash of the instructions that
 * it ran in the functions that the patch changes. A schedule gets a leak check if it ran new code or has a new context.
 */
final class RaceLeakChecks {
    /**
     * How many schedules get a leak check after new code has run. One is not enough, because a check sees a leak only
     * if the race goes the same way in each repetition.
     */
    private static final int LEAK_CHECKS_FOR_NEW_CODE = 4;

    /**
     * A context, with the number of CPUs of the guest in which it occurred. The search has a guest with one CPU and a
     * guest with two. They can see different leaks, since the second does not count kmalloc objects. So a context gets
     * a leak check on each guest.
     */
    private record ContextOnGuest(int context, int cpus) {}

    /** Holds the search's tests of single calls without a race, which are called transitions. */
    private final Corpus corpus;

    private final QueuedJobs leakChecks = new QueuedJobs("leak checks of races");

    /** The contexts that transitions or schedules have had so far. */
    private final Set<ContextOnGuest> knownContexts = new HashSet<>();

    /**
     * The parts of the patch that have run so far. A site is a start or end of changed code, or a branch outcome in it.
     */
    private final Set<Integer> knownSites = new HashSet<>();

    /** The instructions that transitions or schedules have run so far. */
    private final BitSet knownCode = new BitSet();

    /** For each context in which new code has run, how many more of its schedules go to the front of the queue. */
    private final Map<Integer, Integer> leakChecksLeftByContext = new HashMap<>();

    /** How many transitions of the corpus {@link #learnFromCallsWithoutRace} has seen. */
    private int transitionsSeen;

    RaceLeakChecks(Corpus corpus) {
        this.corpus = corpus;
    }

    /** Returns the source of the leak checks that {@link #queueChecksFor} has queued. */
    Source source() {
        return leakChecks;
    }

    /** Takes the schedules that have passed in one job, and queues leak checks for those that did something new. */
    void queueChecksFor(List<PassedRace> schedules) {
        learnFromCallsWithoutRace();
        knownCode.or(corpus.codeRunByTransitions());
        for (PassedRace schedule : schedules) {
            boolean ranNewPartOfPatch = knownSites.addAll(schedule.reach().sites());
            boolean ranNewInstruction = schedule.code().addToAndReportGrowth(knownCode);
            queueLeakCheck(schedule, ranNewPartOfPatch || ranNewInstruction);
        }
    }

    /**
     * Records the contexts and sites of the transitions that the corpus has gained since this method last ran. They ran
     * without a race, so a schedule that only repeats them is not new.
     */
    private void learnFromCallsWithoutRace() {
        while (transitionsSeen < corpus.novelTransitions().size()) {
            Transition transition =
                    corpus.novelTransitions().get(transitionsSeen++).transition();
            if (transition.hasNoInjectedFailure()) {
                knownContexts.add(new ContextOnGuest(transition.reach().context(), /* cpus= */ 1));
                knownSites.addAll(transition.reach().sites());
            }
        }
    }

    /**
     * Queues a leak check of a schedule if it deserves one. A schedule with new code goes to the front of the queue,
     * and so do the next few with the same context. A schedule that only has a new context goes to the back.
     */
    private void queueLeakCheck(PassedRace schedule, boolean ranNewCode) {
        int context = schedule.reach().context();
        boolean hasNewContext =
                knownContexts.add(new ContextOnGuest(context, schedule.race().cpus()));
        int checksLeft = ranNewCode ? LEAK_CHECKS_FOR_NEW_CODE : leakChecksLeftByContext.getOrDefault(context, 0);
        Job check = new LeakCheck(List.of(schedule.race().program()), /* transitions= */ List.of());
        if (checksLeft > 0) {
            leakChecksLeftByContext.put(context, checksLeft - 1);
            leakChecks.addFirst(check);
        } else if (hasNewContext) {
            leakChecks.addLast(check);
        }
    }
}
