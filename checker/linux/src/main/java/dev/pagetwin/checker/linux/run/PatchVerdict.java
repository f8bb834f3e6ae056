package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence;
import dev.pagetwin.spec.syscall.Arg;

/** The rules that decide what a patch series is blamed for. */
final class PatchVerdict {
    private PatchVerdict() {}

    /** Whether a kernel that boots has a failure that needs no program. */
    static boolean atBoot(TestResult failure, Capabilities base, Capabilities kernel) {
        return ComparisonEvidence.ofFeatures(base, kernel, /* knobsSet= */ false).stream()
                .anyMatch(difference -> difference.test().equals(failure.name()));
    }

    /** Whether a pass of this program shows a fix. Any patch moves the window of a race, so such a bug may still be there. */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }
}
