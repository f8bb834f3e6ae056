package dev.pagetwin.checker.bench.mutation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/**
 * Picks the tests that are worth running on a mutant, from one {@link MutationTarget.Group} of tests. A mutant is the
 * code under test with one instruction changed.
 *
 * <p>Each test has already run once on the original code. That run has recorded the test's cost, as <em>work</em>
 * (method calls plus loop iterations), and the mutants that <em>differ</em> in the test. A mutant differs if its
 * changed instruction could have given another result than the original. Only such a test can catch the mutant.
 */
final class RecordedGroup {
    /** This many tests are picked for a mutant regardless of their cost. */
    private static final int MIN_RUNS = 3;

    /** The tests, in the order in which they are picked. */
    private final List<RecordedTest> tests = new ArrayList<>();

    private final double meanWork;
    /** Whether a mutant gets only a sample of the tests, since they are many and alike. */
    private final boolean isSampled;

    /**
     * Orders the tests so that the redundant ones come last. A test is redundant if every mutant that differs in it
     * also differs in a cheaper test. The useful and the redundant tests are shuffled separately, since neighbouring
     * tests tend to be alike.
     */
    RecordedGroup(List<RecordedTest> recorded, boolean isSampled) {
        this.isSampled = isSampled;
        List<RecordedTest> cheapestFirst = new ArrayList<>(recorded);
        cheapestFirst.sort(Comparator.comparingLong(test -> test.cost().work()));
        List<RecordedTest> redundant = new ArrayList<>();
        // The numbers of the mutants that differ in at least one of the tests so far.
        BitSet covered = new BitSet();
        for (RecordedTest test : cheapestFirst) {
            int before = covered.cardinality();
            covered.or(test.differingMutants());
            if (covered.cardinality() > before) {
                tests.add(test);
            } else {
                redundant.add(test);
            }
        }
        Collections.shuffle(tests, new Random(0));
        Collections.shuffle(redundant, new Random(0));
        tests.addAll(redundant);
        meanWork =
                tests.stream().mapToLong(test -> test.cost().work()).average().orElse(0);
    }

    /** Whether any test executes the instruction that the mutant changes. */
    boolean reaches(Mutant mutant) {
        return tests.stream().anyMatch(test -> test.reachedMutants().get(mutant.number()));
    }

    /**
     * Picks the tests in which the mutant differs. If {@link #isSampled}, there are two limits: at most {@code maxRuns}
     * tests, and at most the work of {@code maxRuns} average tests. The first {@link #MIN_RUNS} may exceed that work.
     */
    List<RecordedTest> testsFor(Mutant mutant, int maxRuns) {
        List<RecordedTest> chosen = new ArrayList<>();
        double workLeft = maxRuns * meanWork;
        for (RecordedTest test : tests) {
            boolean isAffordable = chosen.size() < MIN_RUNS || test.cost().work() <= workLeft;
            boolean isWithinLimits = !isSampled || (chosen.size() < maxRuns && isAffordable);
            if (isWithinLimits && test.differingMutants().get(mutant.number())) {
                chosen.add(test);
                workLeft -= test.cost().work();
            }
        }
        return chosen;
    }
}
