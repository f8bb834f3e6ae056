package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import dev.pagetwin.checker.linux.triage.TestOutput;
import java.util.Set;

/** The {@link Evidence} from running a user's C program or a kernel selftest. */
public sealed interface ProgramEvidence extends Evidence {
    /**
     * Something has gone wrong while the program ran. {@code problem.failure()} is null unless the kernel has failed.
     *
     * @param isSelftestOfBase whether the program is a selftest that already existed before the patch
     * @param knownSignatures empty if there is a base, since the base then shows what is known
     */
    record ProgramProblem(
            String test,
            ProgramJudgement.Problem problem,
            ProgramJudgement runs,
            boolean isSelftestOfBase,
            Set<String> knownSignatures)
            implements ProgramEvidence {
        boolean isExcusedByBase() {
            // A new test may use an interface that the patch adds. It then fails on the base anyway, which does not
            // excuse its failure with the patch.
            boolean newTestFails = problem.failure() == null && !isSelftestOfBase;
            boolean baseHasProblemToo = problem.blame() == ProgramJudgement.Blame.KNOWN;
            return baseHasProblemToo && !newTestFails && runs.onTested().hasEnded();
        }

        boolean isUnattributed() {
            return problem.blame() != ProgramJudgement.Blame.NEW;
        }

        boolean isOldTestWithoutBase() {
            return isSelftestOfBase && problem.failure() == null && runs.onBase() == null;
        }

        boolean isListed() {
            return knownSignatures.contains(signature());
        }

        private String signature() {
            return problem.failure() == null ? test + ": " + Signature.escape(problem.name()) : problem.name();
        }

        @Override
        public String message() {
            String doubt = switch (problem.blame()) {
                case NEW -> isOldTestWithoutBase() ? "; without a base, this guest may be the cause" : "";
                case KNOWN -> "; the base fails too";
                case UNSTEADY -> "; it depends on the start time";
                case UNCOMPARED -> "; the program does not finish on the base";
            };
            // A failure of the kernel may be a security bug. Unless the patch is known to cause it, publicText gives
            // only its name, and addDetails withholds its explanation.
            return runs.publicText(problem) + doubt;
        }

        @Override
        public TestResult addDetails(TestResult result) {
            Failure failure = problem.failure();
            return result.withSignature(signature())
                    .withDetail(failure == null || runs.mustWithhold(problem) ? "" : failure.rationaleAndDetail());
        }
    }

    /** How a program's run has ended. Problems during the run are reported separately. */
    record ProgramEnd(String test, Execution run) implements ProgramEvidence {
        public boolean hasUsedUpBudget() {
            return !run.exceededLimit().isEmpty();
        }

        boolean passedAnyCase() {
            return TestOutput.of(run).hasPassedAnyCase();
        }

        @Override
        public String message() {
            if (hasUsedUpBudget()) {
                return "the program has used up its " + run.exceededLimit();
            }
            return run.hasEnded() ? TestOutput.summaryOf(run) : "a known failure has ended the program";
        }
    }
}
