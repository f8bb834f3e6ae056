package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.series.patch.Culprit;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import dev.pagetwin.spec.syscall.Arg;
import java.util.List;
import java.util.function.Function;

/** The rules that decide what a patch series is blamed for. */
final class PatchVerdict {
    private PatchVerdict() {}

    /** Whether a kernel that boots has a failure that needs no program. */
    static Verdict atBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return ComparisonEvidence.ofFeatures(base, kernel, /* knobsSet= */ false).stream()
                        .anyMatch(difference -> difference.test().equals(failure.name()))
                ? Verdict.FAIL
                : Verdict.PASS;
    }

    /** Whether a pass of this program shows a fix. Any patch moves the window of a race, so such a bug may still be there. */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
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
