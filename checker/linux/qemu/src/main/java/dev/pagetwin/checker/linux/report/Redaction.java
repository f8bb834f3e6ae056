package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.TriagedFailure;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.List;

/**
 * Keeps possible security bugs of released kernels out of reports, since users publish them. A withheld failure shows
 * its title, but not its calls. The base always counts as released.
 */
public final class Redaction {
    public static final String ADVICE = advice("calls");

    private Redaction() {}

    static String advice(String withheld) {
        return "This may be a security bug, so its " + withheld + " are not shown. If a released kernel\n"
                + "has it, tell security@kernel.org before you publish anything.";
    }

    /** How much a failure may reveal about a released kernel. */
    public enum Exposure {
        /** Never withheld: the patch is shown to cause the failure, or it is no bug. */
        NONE,
        /** A released kernel may fail in the same way. Withheld if that may be a security bug. */
        SAME_FAILURE,
        /** Always withheld, even if harmless here: the program may trigger a security bug on the base. */
        BUG_OF_BASE;

        public boolean withholds(Finding finding) {
            return this == BUG_OF_BASE
                    || (this == SAME_FAILURE && finding.failure().mayBeSecurityBug());
        }
    }

    public static boolean withholds(Finding releasedKernelFailure) {
        return Exposure.SAME_FAILURE.withholds(releasedKernelFailure);
    }

    public static TestResult result(String name, Bug bug, boolean hasBase, Exposure exposure, List<String> listing) {
        Finding finding = bug.finding();
        boolean withheld = exposure.withholds(finding);
        TestResult result = VerdictTable.judge(new TriagedFailure(name, bug, hasBase, withheld));
        if (withheld) {
            return result.withDetail(ADVICE);
        }
        String calls = String.join("\n", KernelCex.listingWithHeadings(finding, listing));
        return result.withDetail(calls + "\n" + finding.failure().rationaleAndDetail());
    }

    /** The failure's signature, or only its title if it is withheld. */
    public static String publishableName(Finding baseFailure) {
        return withholds(baseFailure)
                ? baseFailure.failure().title()
                : baseFailure.signature().toString();
    }

    /**
     * Leaves out the transitions whose failure is withheld. If the patch fixes a withheld bug, also those that have
     * neither failed nor been compared in full, since any of them might trigger it on the base.
     */
    public static List<Transition> publishableTransitions(List<Transition> transitions, List<Finding> baseFailures) {
        boolean fixesWithheldBug = baseFailures.stream().anyMatch(finding -> withholds(finding));
        return transitions.stream()
                .filter(transition -> transition.result() != Transition.Result.FAILED_PRIVATELY)
                .filter(transition ->
                        !fixesWithheldBug || transition.result() == Transition.Result.COMPARED || transition.failed())
                .toList();
    }
}
