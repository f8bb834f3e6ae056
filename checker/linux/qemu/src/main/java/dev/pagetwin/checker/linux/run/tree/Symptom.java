package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.RetimedReplay;
import dev.pagetwin.checker.linux.series.patch.Bisection.Mark;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import java.util.List;

/**
 * Tells whether a kernel from the middle of a series shows a failure or change, and so is bad, as in {@code git
 * bisect}.
 */
@FunctionalInterface
interface Symptom {
    /**
     * @throws Runner.Crash if the kernel does not boot
     * @throws GuestException if QEMU fails
     */
    Mark testKernel(Runner kernel);

    static Symptom ofFailure(Finding finding) {
        return kernel -> {
            RetimedReplay replay = RetimedReplay.of(kernel, finding);
            // A replay on one kernel does not list a regression, so look for the recorded wrong result itself.
            if (Regression.isShownBy(replay.outcomeAsRecorded(), finding.failure())) {
                return Mark.BAD;
            }
            // Only the same failure counts, since the program may also meet an unrelated, older bug.
            return badIf(
                    replay.failures().stream().anyMatch(found -> found.failure().sameAs(finding.failure())));
        };
    }

    /** Only the fully patched kernel's value is bad. A third value may come from a patch that a later one reverts. */
    static Symptom ofChange(Change change) {
        return kernel -> {
            String value = change.valueOn(kernel.image());
            return value == null
                    ? Mark.UNTESTABLE
                    : badIf(value.equals(change.difference().now()));
        };
    }

    /** Bad is a crash before any test, or an error of the executor that the base lacks, other than a missing file. */
    static Symptom ofBoot(List<ExecutorError> errorsOfBase) {
        return kernel -> {
            try {
                List<ExecutorError> newErrors = ExecutorError.added(errorsOfBase, kernel.bootErrors());
                boolean onlyFilesAreMissing = newErrors.stream().allMatch(ExecutorError::isMissingFile);
                if (!onlyFilesAreMissing) {
                    return Mark.BAD;
                }
                // Run the small programs that detect the kernel's features, only to see whether they crash it.
                FeatureProbe.features(kernel);
                return Mark.GOOD;
            } catch (Runner.Crash crash) {
                return Mark.BAD;
            }
        };
    }

    /** A kernel is bad if it differs from the base in the feature that {@code difference} names. */
    static Symptom ofFeature(TestResult difference, Capabilities base) {
        return kernel -> badIf(showsAtBoot(difference, base, FeatureProbe.features(kernel)));
    }

    private static Mark badIf(boolean shown) {
        return shown ? Mark.BAD : Mark.GOOD;
    }

    static boolean showsAtBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return ComparisonEvidence.ofFeatures(base, kernel).stream()
                .anyMatch(difference -> difference.test().equals(failure.name()));
    }
}
