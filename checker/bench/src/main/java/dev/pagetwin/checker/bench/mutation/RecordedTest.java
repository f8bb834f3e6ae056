package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantProbes.Cost;
import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.util.BitSet;

/**
 * A test that has passed on the original code, with what the {@link MutantProbes} recorded during that run.
 *
 * @param reachedMutants the numbers of the mutants whose instruction the test executes
 * @param differingMutants the numbers of the mutants that may behave differently in this test
 * @param cost the cost of the run, from which the limit for a mutant is derived
 */
record RecordedTest(String name, MutationTarget.Test test, BitSet reachedMutants, BitSet differingMutants, Cost cost) {
    /** A test has failed on the original code, so it can judge no mutant. */
    static final class FailsUnmutated extends RuntimeException {
        private static final long serialVersionUID = 1;

        FailsUnmutated(String message) {
            super(message);
        }
    }

    /** Runs a test with the probes recording. {@code mutants} is the number of all mutants. */
    static RecordedTest runAndRecord(String name, MutationTarget.Test test, int mutants) {
        MutantProbes.startRecording(mutants);
        requirePass(name, test);
        return new RecordedTest(
                name, test, MutantProbes.reached(), MutantProbes.differing(), MutantProbes.costSoFar(Cost.UNLIMITED));
    }

    static void requirePass(String name, MutationTarget.Test test) {
        MutantProbes.limitTo(Cost.UNLIMITED);
        String failure = test.run();
        if (failure != null) {
            throw new FailsUnmutated(name + " fails without a mutant: " + failure);
        }
    }

    /** Runs the test on the mutant that is swapped in. */
    MutantResult runOnMutant(Mutant mutant, int runNumber) {
        MutantProbes.limitTo(cost.limitForMutant());
        Status status;
        String failure;
        try {
            failure = test.run();
            status = failure == null ? Status.SURVIVED : Status.KILLED;
        } catch (StackOverflowError | OutOfMemoryError e) {
            failure = e.getClass().getSimpleName();
            status = Status.RAN_AWAY;
        } catch (RuntimeException | AssertionError | LinkageError e) {
            failure = e.getClass().getSimpleName();
            status = Status.THREW;
        }
        // The test may have caught the error with which a probe stopped the mutant.
        if (MutantProbes.exceededLimit()) {
            return new MutantResult(mutant, Status.RAN_AWAY, runNumber, name);
        }
        return new MutantResult(mutant, status, runNumber, failure == null ? "" : name + ": " + failure);
    }
}
