package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.spec.syscall.Arg;
import java.util.List;
import java.util.function.Function;

/** The rules that decide what a patch series is blamed for. */
final class PatchVerdict {
    /** The first failing patch; {@code index} counts from 0. */
    record Culprit(int index, String text) {}

    private PatchVerdict() {}

    /** A lost feature would otherwise only skip the tests that need it. A call that now does nothing may be a new policy. */
    static List<TestResult> lostFeatures(Capabilities base, Capabilities patched) {
        return patched.missing().entrySet().stream()
                .filter(entry -> base.has(entry.getKey()))
                .map(entry -> TestResult.of(
                        "lost " + entry.getKey().text(),
                        entry.getValue().noEffect() ? Verdict.INCONCLUSIVE : Verdict.FAIL,
                        "works only without the patch: " + entry.getValue()))
                .toList();
    }

    /** Whether a kernel that boots has a failure that needs no program. */
    static Verdict atBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return lostFeatures(base, kernel).stream().anyMatch(lost -> lost.name().equals(failure.name()))
                ? Verdict.FAIL
                : Verdict.PASS;
    }

    /** Any patch moves the window of a race, so such a bug may still be there. */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    /** A failure cannot be blamed on the patch if there is no base to compare with. */
    static TestResult withoutBase(TestResult test) {
        return !test.isNewFailure()
                ? test
                : new TestResult(
                        test.name(),
                        Verdict.INCONCLUSIVE,
                        "no working base to compare with: " + test.message(),
                        test.signature(),
                        test.detail(),
                        test.counterexample(),
                        null,
                        test.html(),
                        false);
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
            good = verdict == Verdict.PASS ? bad : good;
        }
        String doubt = good == bad - 1
                ? ""
                : " (or an earlier one from " + (good + 1) + " on, which could not be built or run)";
        return new Culprit(
                bad - 1, bad + "/" + patches.size() + " " + patches.get(bad - 1).subject() + doubt);
    }
}
