package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import dev.pagetwin.checker.linux.series.patch.Bisection.Mark;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import java.util.List;

/** A failure or behaviour change, as a test for the kernels in the middle of a series. */
@FunctionalInterface
interface Symptom {
    /**
     * Tests one kernel.
     *
     * @throws Runner.Crash if the kernel does not boot
     * @throws GuestException if QEMU fails
     */
    Mark on(Runner kernel);

    static Symptom ofFailure(Finding finding) {
        return kernel -> {
            // The program may also meet an unrelated bug of the base.
            Timing.Replay replay = Timing.replay(kernel, finding);
            return badIf(Regression.shownBy(replay.exact(), finding.failure())
                    || replay.failures().stream()
                            .anyMatch(found -> found.failure().sameAs(finding.failure())));
        };
    }

    /** Only the reported value is bad. Another may come from a patch that a later one reverts. */
    static Symptom ofChange(Change change) {
        return kernel -> {
            String value = Change.valueOn(kernel.image(), change.counterexample());
            return value == null
                    ? Mark.UNTESTABLE
                    : badIf(value.equals(change.difference().now()));
        };
    }

    /** A crash before any test, or an error of the executor that the base does not have. */
    static Symptom ofBoot(List<ExecutorError> ofBase) {
        return kernel -> {
            try {
                if (!ExecutorError.added(ofBase, kernel.bootErrors()).stream().allMatch(ExecutorError::isMissingFile)) {
                    return Mark.BAD;
                }
                FeatureProbe.features(kernel);
                return Mark.GOOD;
            } catch (Runner.Crash crash) {
                return Mark.BAD;
            }
        };
    }

    static Symptom ofFeature(TestResult difference, Capabilities base) {
        return kernel -> badIf(showsAtBoot(difference, base, FeatureProbe.features(kernel)));
    }

    private static Mark badIf(boolean shown) {
        return shown ? Mark.BAD : Mark.GOOD;
    }

    /** Whether a kernel that boots has a failure that needs no program. */
    static boolean showsAtBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return ComparisonEvidence.ofFeatures(base, kernel).stream()
                .anyMatch(difference -> difference.test().equals(failure.name()));
    }
}
