package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.TriagedFailure;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.List;

/** Decides what reports may show. Of a possible security bug of a released kernel, they have only the title. */
public final class Redaction {
    public static final String ADVICE = advice("calls");

    private Redaction() {}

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
                    || this == SAME_FAILURE && finding.failure().sensitive();
        }
    }

    /** Whether a failure of the base, or of a kernel without one, may be a security bug. */
    public static boolean withholds(Finding ofReleased) {
        return Exposure.SAME_FAILURE.withholds(ofReleased);
    }

    /** The result of a failure, with its calls unless they are withheld. */
    public static TestResult result(String name, Bug bug, boolean hasBase, Exposure exposure) {
        Finding finding = bug.finding();
        boolean withheld = exposure.withholds(finding);
        return VerdictTable.judge(new TriagedFailure(name, bug, hasBase, withheld))
                .withDetail(
                        withheld
                                ? ADVICE
                                : String.join("\n", KernelCex.listingWithHeadings(finding)) + "\n"
                                        + finding.failure().explanation());
    }

    /** The name of a failure of the base. A signature lists the calls that it needs. */
    public static String name(Finding ofBase) {
        return withholds(ofBase) ? ofBase.failure().title() : ofBase.signature().toString();
    }

    /**
     * The transitions that a report may show. If the series fixes such a bug, any program that the base has not run may
     * show it.
     */
    public static List<Transition> transitions(List<Transition> transitions, List<Finding> ofBase) {
        boolean fixes = ofBase.stream().anyMatch(finding -> withholds(finding));
        return transitions.stream()
                .filter(transition -> transition.result() != Transition.Result.FAILED_PRIVATELY)
                .filter(transition ->
                        !fixes || transition.result() == Transition.Result.COMPARED || transition.failed())
                .toList();
    }
}
