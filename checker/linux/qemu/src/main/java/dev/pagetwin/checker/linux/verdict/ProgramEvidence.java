package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import dev.pagetwin.checker.linux.triage.TestOutput;
import java.util.Set;

/**
 * The {@link Evidence} from a user's C program or a kernel selftest. Such a program runs at several start times, which
 * vary its timing, on the kernel under test and on the base (the kernel without the patch).
 */
public sealed interface ProgramEvidence extends Evidence {
    /**
     * A problem of a program. Either the kernel has failed while it ran, or the program itself reports a failure; then
     * {@code problem.failure()} is null.
     *
     * @param isSelftestOfBase whether the program is a selftest that the base has too
     * @param knownSignatures the signatures of the known failures of a kernel without a base
     */
    record ProgramProblem(
            String test,
            ProgramJudgement.Problem problem,
            ProgramJudgement runs,
            boolean isSelftestOfBase,
            Set<String> knownSignatures)
            implements ProgramEvidence {
        /** Whether the base has the same problem, and that clears the patch. */
        boolean isExcusedByBase() {
            // The test of a new interface fails on the base in any case, so that excuses nothing.
            boolean newTestFails = problem.failure() == null && !isSelftestOfBase;
            return problem.blame() == ProgramJudgement.Blame.KNOWN
                    && !newTestFails
                    && runs.run().hasEnded();
        }

        /** Whether the runs do not show that the problem is new. */
        boolean isUnattributed() {
            return problem.blame() != ProgramJudgement.Blame.NEW;
        }

        /** Whether an existing selftest reports a failure, and there is no base to show if it always did. */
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
            return runs.publicText(problem) + doubt;
        }

        @Override
        public TestResult addDetails(TestResult result) {
            Failure failure = problem.failure();
            return result.withSignature(signature())
                    .withDetail(failure == null || runs.mustWithhold(problem) ? "" : failure.explanation());
        }
    }

    /** How a program has ended, apart from its problems. */
    record ProgramEnd(String test, Execution run) implements ProgramEvidence {
        public boolean reachedLimit() {
            return !run.exceededLimit().isEmpty();
        }

        boolean passedAnyCase() {
            return TestOutput.of(run).hasPassedAnyCase();
        }

        @Override
        public String message() {
            if (reachedLimit()) {
                return "the program has used up its " + run.exceededLimit();
            }
            return run.hasEnded() ? TestOutput.summaryOf(run) : "a known failure has ended the program";
        }
    }
}
