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
 * The program of {@code seeded-bugs.sh}: how many seeded bugs a default {@code check} finds. Each bug's own
 * counterexample is withheld, since runs that start from it make the bug easy to find.
 */
public final class SeededBugSearchScore {
    private SeededBugSearchScore() {}

    /** @param arguments the seed, and the beginning of the ids to test, if not all */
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
