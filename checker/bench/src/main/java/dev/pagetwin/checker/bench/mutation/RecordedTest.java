package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantProbes.Cost;
import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.util.BitSet;

/**
 * A test, with what {@link MutantProbes} measured on the original code. The sets hold mutant numbers. A mutant that
 * costs far more is stopped, since it probably loops for ever.
 */
record RecordedTest(String name, MutationTarget.Test test, BitSet reachedMutants, BitSet differingMutants, Cost cost) {
    /** A test fails on the original code, so its failure on a mutant would mean nothing. */
    static final class FailsUnmutated extends RuntimeException {
        private static final long serialVersionUID = 1;

        FailsUnmutated(String message) {
            super(message);
        }
    }

    static RecordedTest runAndRecord(String name, MutationTarget.Test test, int mutantCount) {
        MutantProbes.startRecording(mutantCount);
        requirePass(name, test);
        BitSet reached = MutantProbes.reached();
        BitSet differing = MutantProbes.differing();
        Cost cost = MutantProbes.costSoFar(/* limit= */ Cost.UNLIMITED);
        return new RecordedTest(name, test, reached, differing, cost);
    }

    static void requirePass(String name, MutationTarget.Test test) {
        MutantProbes.limitTo(Cost.UNLIMITED);
        String failure = test.run();
        if (failure != null) {
            throw new FailsUnmutated(name + " fails without a mutant: " + failure);
        }
    }

    /** The caller has loaded the mutant. {@code runNumber} counts the tests on it, including this one. */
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
        // The test may have caught the AssertionError of the cost limit.
        if (MutantProbes.exceededLimit()) {
            return new MutantResult(mutant, Status.RAN_AWAY, runNumber, name);
        }
        return new MutantResult(mutant, status, runNumber, failure == null ? "" : name + ": " + failure);
    }
}
