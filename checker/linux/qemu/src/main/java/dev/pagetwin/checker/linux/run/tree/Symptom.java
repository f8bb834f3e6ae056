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
 * The test of a bisection: tells whether a kernel from the middle of a series shows a given failure or behaviour
 * change. As in {@code git bisect}, a kernel that shows it is bad.
 */
@FunctionalInterface
interface Symptom {
    /**
     * Tests one kernel.
     *
     * @throws Runner.Crash if the kernel does not boot
     * @throws GuestException if QEMU fails
     */
    Mark testKernel(Runner kernel);

    /** A kernel is bad if the program of a failure fails on it in the same way. */
    static Symptom ofFailure(Finding finding) {
        return kernel -> {
            // The program may also meet an unrelated bug of the base.
            RetimedReplay replay = RetimedReplay.of(kernel, finding);
            return badIf(Regression.isShownBy(replay.outcomeAsRecorded(), finding.failure())
                    || replay.failures().stream()
                            .anyMatch(found -> found.failure().sameAs(finding.failure())));
        };
    }

    /**
     * A kernel is bad if it gives the same changed value as the fully patched one. Any other value is good, since it
     * may come from a patch that a later one reverts.
     */
    static Symptom ofChange(Change change) {
        return kernel -> {
            String value = Change.valueOn(kernel.image(), change.counterexample());
            return value == null
                    ? Mark.UNTESTABLE
                    : badIf(value.equals(change.difference().now()));
        };
    }

    /**
     * A kernel is bad if it crashes before any test, or if the executor (the test program in the guest) has an error at
     * boot that it does not have on the unpatched kernel. A missing file does not count.
     */
    static Symptom ofBoot(List<ExecutorError> errorsOfBase) {
        return kernel -> {
            try {
                List<ExecutorError> newErrors = ExecutorError.added(errorsOfBase, kernel.bootErrors());
                if (!newErrors.stream().allMatch(ExecutorError::isMissingFile)) {
                    return Mark.BAD;
                }
                // The features are not needed here. But the probes may crash the kernel.
                FeatureProbe.features(kernel);
                return Mark.GOOD;
            } catch (Runner.Crash crash) {
                return Mark.BAD;
            }
        };
    }

    /** A kernel is bad if it has lost or gained the same feature as the result {@code difference} reports. */
    static Symptom ofFeature(TestResult difference, Capabilities base) {
        return kernel -> badIf(showsAtBoot(difference, base, FeatureProbe.features(kernel)));
    }

    private static Mark badIf(boolean shown) {
        return shown ? Mark.BAD : Mark.GOOD;
    }

    /** Whether {@code kernel} differs from {@code base} in the feature that {@code failure} is about. */
    static boolean showsAtBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return ComparisonEvidence.ofFeatures(base, kernel).stream()
                .anyMatch(difference -> difference.test().equals(failure.name()));
    }
}
