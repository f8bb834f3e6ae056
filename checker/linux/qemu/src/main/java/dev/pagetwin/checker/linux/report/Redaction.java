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
 * Keeps possible security bugs of released kernels out of reports, since users publish those. Such a failure is
 * <em>withheld</em>: a report shows its title, but not the calls that trigger it. The base, which is the kernel without
 * the patch under test, always counts as released. A bug that only the patch causes is shown in full.
 */
public final class Redaction {
    public static final String ADVICE = advice("calls");

    private Redaction() {}

    /** The text that replaces what is withheld. The argument names that, such as "calls". */
    static String advice(String withheld) {
        return "This may be a security bug, so its " + withheld + " are not shown. If a released kernel\n"
                + "has it, tell security@kernel.org before you publish anything.";
    }

    /** How much a failure may reveal about a released kernel. */
    public enum Exposure {
        /** The series under test is shown to cause it, or it is no bug. */
        NONE,
        /** A released kernel may fail in the same way. */
        SAME_FAILURE,
        /** The program may show a security bug of the base, however harmless the failure with the patch is. */
        BUG_OF_BASE;

        public boolean withholds(Finding finding) {
            return this == BUG_OF_BASE
                    || (this == SAME_FAILURE && finding.failure().mayBeSecurityBug());
        }
    }

    /** Whether a failure of a released kernel may be a security bug. */
    public static boolean withholds(Finding ofReleased) {
        return Exposure.SAME_FAILURE.withholds(ofReleased);
    }

    /** The result of a failure, with its calls unless they are withheld. */
    public static TestResult result(String name, Bug bug, boolean hasBase, Exposure exposure) {
        Finding finding = bug.finding();
        boolean withheld = exposure.withholds(finding);
        TestResult result = VerdictTable.judge(new TriagedFailure(name, bug, hasBase, withheld));
        if (withheld) {
            return result.withDetail(ADVICE);
        }
        String calls = String.join("\n", KernelCex.listingWithHeadings(finding));
        return result.withDetail(calls + "\n" + finding.failure().explanation());
    }

    /**
     * The name of a failure of the base: its signature, which lists the calls that it needs, or if it is withheld only
     * its title.
     */
    public static String publishableName(Finding ofBase) {
        return withholds(ofBase) ? ofBase.failure().title() : ofBase.signature().toString();
    }

    /**
     * Returns the transitions (calls made in a state) that the HTML report may show. Those that failed with a withheld
     * bug are left out. If the patch fixes such a bug of the base, so are those that passed without being compared with
     * the base, since any of them may trigger it there.
     *
     * @param ofBase the failures that only the base has shown
     */
    public static List<Transition> publishableTransitions(List<Transition> transitions, List<Finding> ofBase) {
        boolean fixesWithheldBug = ofBase.stream().anyMatch(finding -> withholds(finding));
        return transitions.stream()
                .filter(transition -> transition.result() != Transition.Result.FAILED_PRIVATELY)
                .filter(transition ->
                        !fixesWithheldBug || transition.result() == Transition.Result.COMPARED || transition.failed())
                .toList();
    }
}
