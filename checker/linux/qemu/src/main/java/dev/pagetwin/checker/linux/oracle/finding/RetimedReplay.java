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
 * The replay of a {@link Finding} from another build, which can shift a race window or the failing allocation. So it
 * tries variants from {@link Retiming}. The recorded failure is the first of {@code failures}, if it was seen.
 */
public record RetimedReplay(Outcome outcomeAsRecorded, List<Finding> failures, int variantsTried) {
    /** Runs every check, and then variants until one shows the recorded failure. Other failures are returned too. */
    public static RetimedReplay of(Runner runner, Finding finding) {
        return of(runner, finding, Code.NONE);
    }

    /** Tries no other timings if the last program runs none of {@code wanted}, unless that is empty. */
    public static RetimedReplay of(Runner runner, Finding finding, Code wanted) {
        List<Finding> found = new ArrayList<>();
        // The programs that run before the failing one may have failures of their own.
        for (int i = 0; i < finding.earlier().size(); i++) {
            Finding part = finding.endingWithProgram(i);
            collectNewFailures(part, runner.run(part.earlier(), part.program(), /* profile= */ false), found);
        }
        Outcome asRecorded = runner.runWithLeakCheck(finding.earlier(), finding.program(), Runner.LEAK_READINGS);
        boolean reachesCode = wanted.isEmpty()
                || !asRecorded.trace().immutableCoverage().within(wanted).isEmpty();
        boolean reproduces = collectNewFailures(finding, asRecorded, found);
        boolean isWorthRetiming = !reproduces && !asRecorded.hasCrashed() && reachesCode;
        long variantsTried = isWorthRetiming ? tryOtherTimings(runner, finding, found) : 0;
        // The recorded failure comes first, since false sorts before true.
        found.sort(Comparator.comparing(other -> !other.failure().sameAs(finding.failure())));
        return new RetimedReplay(asRecorded, found, (int) variantsTried);
    }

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

    /** @return whether {@code found} now has the recorded failure */
    private static boolean collectNewFailures(Finding replayed, Outcome outcome, List<Finding> found) {
        // If an earlier program has crashed the kernel, the outcome is that program's, and the finding ends there.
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
