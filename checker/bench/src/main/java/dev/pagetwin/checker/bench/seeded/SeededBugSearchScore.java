package dev.pagetwin.checker.bench.seeded;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;

/**
 * The main class behind {@code seeded-bugs.sh}. It measures how many seeded bugs (deliberate mistakes) a default
 * {@code check} finds without help. That search normally also starts runs from the committed counterexamples of all
 * seeded bugs, which makes these bugs easy to find. So here the counterexample of the bug under test is withheld.
 */
public final class SeededBugSearchScore {
    private SeededBugSearchScore() {}

    /**
     * Prints a row for each bug, and the total.
     *
     * @param arguments the seed, and the beginning of the ids to test, if not all
     */
    public static void main(String[] arguments) {
        long seed = Long.parseLong(arguments[0]);
        String prefix = arguments.length > 1 ? arguments[1] : "";
        List<SeededBug> bugs = SeededBugs.ALL.stream()
                .filter(bug -> bug.id().startsWith(prefix))
                .toList();
        System.out.println("bug\tfound in\tsteps");
        int found = 0;
        for (SeededBug bug : bugs) {
            if (searchAndPrintRow(bug, seed)) {
                found++;
            }
        }
        System.err.println("seed " + seed + ": found " + found + " of " + bugs.size());
        System.exit(found == 0 ? 1 : 0);
    }

    /** Searches for a bug without its own counterexample. Returns whether the search has found it. */
    private static boolean searchAndPrintRow(SeededBug bug, long seed) {
        List<SeededBugRun> bugRuns = new ArrayList<>(SeededBugRun.committed());
        bugRuns.remove(SeededBugs.ALL.indexOf(bug));
        RunSchedule schedule = new RunSchedule(bug.design(), bug.compare(), Presets.forRandomTests(), bugRuns);
        RandomSearch search = new RandomSearch(schedule, BatchWorkers.threads(1));
        RandomSearch.FailingRun failure = search.run(seed, Limit.ofSteps(schedule.defaultSteps()), Progress.NONE);
        String presetName = failure == null ? "-" : failure.preset().name();
        System.out.println(
                bug.id() + "\t" + presetName + "\t" + search.coverage().steps());
        return failure != null;
    }
}
