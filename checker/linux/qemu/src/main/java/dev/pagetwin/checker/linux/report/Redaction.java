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
 * Keeps possible security bugs of released kernels out of reports, since users publish their reports. Such a failure is
 * <em>withheld</em>: a report shows its title, but not the system calls that trigger it.
 *
 * <p>The <em>base</em>, which is the kernel without the patch under test, always counts as released. A bug that exists
 * only with the patch is shown in full, unless its program may also trigger a security bug of the base.
 */
public final class Redaction {
    public static final String ADVICE = advice("calls");

    private Redaction() {}

    /** The text that a report shows in place of something withheld. The argument names it, such as "calls". */
    static String advice(String withheld) {
        return "This may be a security bug, so its " + withheld + " are not shown. If a released kernel\n"
                + "has it, tell security@kernel.org before you publish anything.";
    }

    /** How much a failure may reveal about a released kernel. */
    public enum Exposure {
        /** Nothing: the patch is shown to cause the failure, or the failure is no bug. Never withheld. */
        NONE,
        /** A released kernel may fail in the same way. Withheld if such a failure may be a security bug. */
        SAME_FAILURE,
        /**
         * The failing program may trigger a security bug on the base. Always withheld, even if the failure on the
         * patched kernel is harmless.
         */
        BUG_OF_BASE;

        /** Whether a finding (a failure and the programs that cause it) is withheld at this level of exposure. */
        public boolean withholds(Finding finding) {
            return this == BUG_OF_BASE
                    || (this == SAME_FAILURE && finding.failure().mayBeSecurityBug());
        }
    }

    /** Whether a failure of a released kernel may be a security bug. */
    public static boolean withholds(Finding releasedKernelFailure) {
        return Exposure.SAME_FAILURE.withholds(releasedKernelFailure);
    }

    /**
     * Returns the test result for a bug. Its details list the calls that trigger the bug, unless they are withheld.
     *
     * @param listing the lines that show the failing program, with or without the kernel log
     */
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

    /**
     * Names a failure of the base. Normally the name is its signature, such as "lost data with fork". If the failure is
     * withheld, the name is only its title, such as "lost data".
     */
    public static String publishableName(Finding baseFailure) {
        return withholds(baseFailure)
                ? baseFailure.failure().title()
                : baseFailure.signature().toString();
    }

    /**
     * Returns the transitions that the HTML report may show. A transition is one call that a search has tested in one
     * state of memory. Two kinds are left out:
     *
     * <ul>
     *   <li>Transitions whose failure is withheld.
     *   <li>If the patch fixes a withheld bug of the base: transitions that have neither failed nor been compared in
     *       full with the base. Any of them might trigger that bug on the base.
     * </ul>
     *
     * @param baseFailures the failures that only the base has shown, and that the patch therefore seems to fix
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
