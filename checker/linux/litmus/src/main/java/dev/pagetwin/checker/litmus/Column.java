package dev.pagetwin.checker.litmus;

import dev.pagetwin.spec.monitor.Exemption;
import java.util.List;

/** The runs of a litmus test on one kernel or design: a column of the table of outcomes. */
public interface Column {
    /** A case that has not run has no outcomes. */
    CaseRuns runsOf(Litmus.Case testCase);

    /** Whether each run of a case was made, and has an outcome. */
    boolean isComplete(Litmus.Case testCase);

    /** What sets a run with this outcome apart from the other runs of its case. May be empty. */
    String describeRun(Litmus.Case testCase, RunOutcome outcome);

    /** Whether the outcomes are those that the model allows, and not those that a kernel has shown. */
    default boolean isModel() {
        return false;
    }

    /**
     * The releases of Linux that the runs stand for, such as {@code 6.12}: a kernel's own, or those that the model
     * follows.
     */
    List<String> releases();

    default List<String> modelLimitsHiding(String fact, List<Litmus.Case> cases) {
        return List.of();
    }

    /** Whether a fact is never known: no outcome has a value for it in any call for which the test asks for it. */
    default boolean isAlwaysUnknown(Litmus test, String name) {
        for (Litmus.Case testCase : test.cases()) {
            for (Fact fact : testCase.factsNamedInFile()) {
                if (fact.name().equals(name)
                        && !runsOf(testCase).outcomes().stream().allMatch(fact::isWhollyUnknownIn)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Whether a case differs from the base's only by noise. */
    default boolean isNoisy(Litmus.Case testCase) {
        return false;
    }

    /** Whether a run has passed the checks of TLB maintenance only thanks to this exemption. */
    default boolean needsExemption(Exemption exemption) {
        return false;
    }
}
