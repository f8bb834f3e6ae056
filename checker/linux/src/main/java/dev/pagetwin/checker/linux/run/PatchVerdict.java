package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.spec.syscall.Arg;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The rules that decide what a patch series is blamed for. */
final class PatchVerdict {
    private PatchVerdict() {}

    /** Returns a result for each feature that only one of the kernels has. A PASS among them names a new feature. */
    static List<TestResult> compareFeatures(Capabilities base, Capabilities patched) {
        List<TestResult> results = new ArrayList<>();
        patched.missing().forEach((feature, reason) -> {
            if (base.has(feature)) {
                results.add(lost(feature, reason));
            }
        });
        base.missing().forEach((feature, reason) -> {
            if (patched.has(feature)) {
                results.add(gained(feature, reason));
            }
        });
        return results;
    }

    /** A lost feature would otherwise only skip the tests that need it. A call that now does nothing may be a new policy. */
    private static TestResult lost(Feature feature, Capabilities.Reason withPatch) {
        Verdict verdict =
                withPatch.cause() == Capabilities.Reason.Cause.NO_EFFECT ? Verdict.INCONCLUSIVE : Verdict.FAIL;
        return TestResult.of("lost " + feature.text(), verdict, "works only without the patch: " + withPatch);
    }

    /** A request that the base does not know is a new feature. One that the base forbids has lost a check. */
    private static TestResult gained(Feature feature, Capabilities.Reason onBase) {
        String message = "works only with the patch; on the base, " + onBase;
        if (onBase.cause() == Capabilities.Reason.Cause.FORBIDDEN) {
            return TestResult.of("dropped refusal of " + feature.text(), Verdict.FAIL, message);
        }
        return TestResult.of(feature.text(), Verdict.PASS, message);
    }

    /** Whether a kernel that boots has a failure that needs no program. */
    static Verdict atBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return compareFeatures(base, kernel).stream()
                        .anyMatch(difference -> difference.name().equals(failure.name()))
                ? Verdict.FAIL
                : Verdict.PASS;
    }

    /** Whether a pass of this program shows a fix. Any patch moves the window of a race, so such a bug may still be there. */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    /** A failure cannot be blamed on the patch if there is no base to compare with. */
    static TestResult withoutBase(TestResult test) {
        if (!test.isNewFailure()) {
            return test;
        }
        return new TestResult(
                test.name(),
                Verdict.INCONCLUSIVE,
                "no working base to compare with: " + test.message(),
                test.signature(),
                test.detail(),
                test.counterexample(),
                null,
                test.html(),
                /* known= */ false);
    }

    /**
     * Names the first patch after which a program fails. It passes on the base, and fails after the last patch.
     *
     * @param after the result with a patch and all before it; SKIP if that kernel cannot be tested
     */
    static Culprit firstFailing(List<Series.Patch> patches, Function<Series.Patch, Verdict> after) {
        int good = 0;
        int bad = 1;
        for (; bad < patches.size(); bad++) {
            Verdict verdict = after.apply(patches.get(bad - 1));
            if (verdict == Verdict.FAIL) {
                break;
            }
            if (verdict == Verdict.PASS) {
                good = bad;
            }
        }
        String doubt = good == bad - 1
                ? ""
                : " (or an earlier one from " + (good + 1) + " on, which could not be built or run)";
        return new Culprit(
                bad - 1, bad + "/" + patches.size() + " " + patches.get(bad - 1).subject() + doubt);
    }
}
