package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The result of replaying a {@link Finding}, a failure with the programs that cause it, that was recorded on another
 * build of the kernel. Another build can shift the window of a race, or change which allocation must fail. So if the
 * recorded failure does not show at once, the replay tries <i>variants</i> of the programs from {@link Retiming}.
 *
 * @param outcomeAsRecorded the outcome of the programs with their recorded timing
 * @param failures the distinct failures that were seen. The recorded failure is first, if it was seen
 * @param variantsTried how many variants have run
 */
public record RetimedReplay(Outcome outcomeAsRecorded, List<Finding> failures, int variantsTried) {
    /**
     * Replays a finding. Runs its programs with every check, including the leak check, and then, unless the kernel has
     * crashed, tries variants until one shows the recorded failure. Any other failure on the way is returned too.
     */
    public static RetimedReplay of(Runner runner, Finding finding) {
        return of(runner, finding, Code.NONE);
    }

    /**
     * Replays a finding, like {@link #of(Runner, Finding)}.
     *
     * @param wanted the kernel code of interest. If the last program runs none of this code, no other timings are
     *     tried. An empty set means no such restriction
     */
    public static RetimedReplay of(Runner runner, Finding finding, Code wanted) {
        List<Finding> found = new ArrayList<>();
        // The programs that run before the failing one may have failures of their own.
        for (int i = 0; i < finding.earlier().size(); i++) {
            Finding part = finding.endingWithProgram(i);
            collectNewFailures(part, runner.run(part.earlier(), part.program(), /* profile= */ false), found);
        }
        Outcome asRecorded = runner.runWithLeakCheck(finding.earlier(), finding.program(), Runner.LEAK_READINGS);
        // code().within(wanted) is the wanted code that the last program has run.
        boolean reachesCode = wanted.isEmpty()
                || !asRecorded.trace().immutableCoverage().within(wanted).isEmpty();
        boolean reproduces = collectNewFailures(finding, asRecorded, found);
        boolean isWorthRetiming = !reproduces && !asRecorded.hasCrashed() && reachesCode;
        long variantsTried = isWorthRetiming ? tryOtherTimings(runner, finding, found) : 0;
        // The recorded failure comes first, since false sorts before true.
        found.sort(Comparator.comparing(other -> !other.failure().sameAs(finding.failure())));
        return new RetimedReplay(asRecorded, found, (int) variantsTried);
    }

    /** Runs variants until one shows the recorded failure. Adds to {@code found}, and returns how many have run. */
    private static long tryOtherTimings(Runner runner, Finding finding, List<Finding> found) {
        long misses = Retiming.variants(runner, finding, Retiming.DEFAULT_BUDGET)
                .takeWhile(variant -> {
                    Outcome outcome = variant.runOn(runner, Runner.LEAK_READINGS);
                    boolean reproduces = collectNewFailures(variant, outcome, found);
                    return !reproduces;
                })
                .count();
        // takeWhile() has not counted the variant that has shown the failure.
        return contains(found, finding.failure()) ? misses + 1 : misses;
    }

    /**
     * Adds the failures of an outcome to {@code found}, without duplicates.
     *
     * @param replayed the finding whose programs have given this outcome
     * @return whether {@code found} now has the recorded failure
     */
    private static boolean collectNewFailures(Finding replayed, Outcome outcome, List<Finding> found) {
        // The outcome normally belongs to the last program. But if an earlier program has crashed the kernel, the
        // outcome belongs to that program. A new finding lists only the programs up to the one that has failed.
        int programsBefore = replayed.programs().lastIndexOf(outcome.program());
        List<Program> earlier = replayed.earlier().subList(0, programsBefore);
        for (Failure failure : outcome.failures()) {
            if (!contains(found, failure)) {
                found.add(new Finding(earlier, outcome.program(), failure));
            }
        }
        return contains(found, replayed.failure());
    }

    private static boolean contains(List<Finding> findings, Failure failure) {
        return findings.stream().anyMatch(finding -> finding.failure().sameAs(failure));
    }
}
