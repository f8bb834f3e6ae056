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
 * Queues a {@link LeakCheck} for each schedule that ran new code or has a new <em>context</em>, the hash of what it ran
 * in changed functions. Code that only a race reaches usually retries or backs out, where references get lost.
 */
final class RaceLeakChecks {
    /** One is not enough: a check sees a leak only if the race goes the same way in each repetition. */
    private static final int LEAK_CHECKS_FOR_NEW_CODE = 4;

    /** Each guest can see different leaks, since the one with two CPUs does not count kmalloc objects. */
    private record ContextOnGuest(int context, int cpus) {}

    private final Corpus corpus;

    private final QueuedJobs leakChecks = new QueuedJobs("leak checks of races");

    private final Set<ContextOnGuest> knownContexts = new HashSet<>();

    /** A site is a start or end of changed code, or a branch outcome in it. */
    private final Set<Integer> knownSites = new HashSet<>();

    private final BitSet knownCode = new BitSet();

    /** How many more schedules of each context go to the front of the queue. */
    private final Map<Integer, Integer> leakChecksLeftByContext = new HashMap<>();

    private int transitionsSeen;

    RaceLeakChecks(Corpus corpus) {
        this.corpus = corpus;
    }

    Source source() {
        return leakChecks;
    }

    void queueChecksFor(List<PassedRace> schedules) {
        learnFromCallsWithoutRace();
        knownCode.or(corpus.codeRunByTransitions());
        for (PassedRace schedule : schedules) {
            boolean ranNewPartOfPatch = knownSites.addAll(schedule.reach().sites());
            boolean ranNewInstruction = schedule.code().addToAndReportGrowth(knownCode);
            queueLeakCheck(schedule, ranNewPartOfPatch || ranNewInstruction);
        }
    }

    /** A schedule that only repeats what ran without a race is not new. */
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
