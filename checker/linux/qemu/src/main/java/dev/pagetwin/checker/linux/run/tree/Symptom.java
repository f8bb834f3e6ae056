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
 * The test that bisection runs on a kernel from the middle of a patch series. It tells whether that kernel shows a
 * given failure or change of behaviour. As in {@code git bisect}, a kernel that shows it is bad.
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

    /** A kernel is bad if the failing program of {@code finding} fails on it in the same way. */
    static Symptom ofFailure(Finding finding) {
        return kernel -> {
            // Replay the program, with other timings too if the failure does not show at once.
            RetimedReplay replay = RetimedReplay.of(kernel, finding);
            // Some failures were found only by comparing with the unpatched kernel, so a replay on one kernel does not
            // list them. Look for the recorded wrong result itself.
            if (Regression.isShownBy(replay.outcomeAsRecorded(), finding.failure())) {
                return Mark.BAD;
            }
            // Only the same failure counts, since the program may also meet an unrelated, older bug.
            return badIf(
                    replay.failures().stream().anyMatch(found -> found.failure().sameAs(finding.failure())));
        };
    }

    /**
     * For a program that observes one value without the series and another value with it. A kernel is bad if it gives
     * the same value as the fully patched kernel. Even a third value counts as good, since it may come from a patch
     * that a later patch reverts.
     */
    static Symptom ofChange(Change change) {
        return kernel -> {
            String value = change.valueOn(kernel.image());
            return value == null
                    ? Mark.UNTESTABLE
                    : badIf(value.equals(change.difference().now()));
        };
    }

    /**
     * A kernel is bad if it crashes before any test. It is also bad if the executor (pagetwin's program in the guest)
     * gets an error at boot that it does not get on the unpatched kernel. An error about a missing file does not count.
     */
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

    /**
     * For a feature, such as zswap, that the series breaks. A kernel is bad if it differs from the unpatched
     * kernel in that feature.
     *
     * @param difference the test result that names the feature
     * @param base the features of the unpatched kernel
     */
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
