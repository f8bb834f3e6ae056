package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantProbes.Cost;
import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.util.BitSet;

/**
 * A test for mutation testing, with the measurements of its run on the original code. A mutant is that code with one
 * instruction changed. The measurements come from {@link MutantProbes}, whose methods the instrumented code calls.
 *
 * @param reachedMutants the numbers of the mutants whose instruction the test executes
 * @param differingMutants the numbers of the mutants that may behave differently from the original in this test
 * @param cost the method calls, loop iterations and array allocations of the run. A mutant that needs far more is
 *     stopped, since it is probably in an endless loop
 */
record RecordedTest(String name, MutationTarget.Test test, BitSet reachedMutants, BitSet differingMutants, Cost cost) {
    /** Thrown if a test fails on the original code. Its failure on a mutant would then mean nothing. */
    static final class FailsUnmutated extends RuntimeException {
        private static final long serialVersionUID = 1;

        FailsUnmutated(String message) {
            super(message);
        }
    }

    /** Runs a test on the original code, and records the measurements. {@code mutantCount} counts all mutants. */
    static RecordedTest runAndRecord(String name, MutationTarget.Test test, int mutantCount) {
        MutantProbes.startRecording(mutantCount);
        requirePass(name, test);
        BitSet reached = MutantProbes.reached();
        BitSet differing = MutantProbes.differing();
        Cost cost = MutantProbes.costSoFar(/* limit= */ Cost.UNLIMITED);
        return new RecordedTest(name, test, reached, differing, cost);
    }

    /** Runs a test without a cost limit, and throws {@link FailsUnmutated} if it fails. */
    static void requirePass(String name, MutationTarget.Test test) {
        MutantProbes.limitTo(Cost.UNLIMITED);
        String failure = test.run();
        if (failure != null) {
            throw new FailsUnmutated(name + " fails without a mutant: " + failure);
        }
    }

    /**
     * Runs the test on a mutant, which the caller has already loaded in place of the original class. The status is
     * {@code KILLED} if the test fails, and {@code RAN_AWAY} if the mutant exhausts the stack, the heap or its cost
     * limit.
     *
     * @param runNumber how many tests have run on this mutant, including this test
     */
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
        // At the cost limit, MutantProbes throws an AssertionError. The test may have caught it, so ask directly.
        if (MutantProbes.exceededLimit()) {
            return new MutantResult(mutant, Status.RAN_AWAY, runNumber, name);
        }
        return new MutantResult(mutant, status, runNumber, failure == null ? "" : name + ": " + failure);
    }
}
