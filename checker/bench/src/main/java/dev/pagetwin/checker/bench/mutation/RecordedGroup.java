package dev.pagetwin.checker.bench.mutation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** Picks the tests of one group that could catch a mutant: those in which it differs from the original. */
final class RecordedGroup {
    /** This many tests are picked for a mutant regardless of their cost. */
    private static final int MIN_RUNS = 3;

    private final List<RecordedTest> tests = new ArrayList<>();

    private final double meanWork;
    /** A mutant gets only a sample of the tests if they are many and alike. */
    private final boolean isSampled;

    /**
     * A test is redundant, and comes last, if each mutant that differs in it also differs in a cheaper test. Both kinds
     * are shuffled, since neighbouring tests tend to be alike.
     */
    RecordedGroup(List<RecordedTest> recorded, boolean isSampled) {
        this.isSampled = isSampled;
        List<RecordedTest> cheapestFirst = new ArrayList<>(recorded);
        cheapestFirst.sort(Comparator.comparingLong(test -> test.cost().work()));
        List<RecordedTest> redundant = new ArrayList<>();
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

    boolean reaches(Mutant mutant) {
        return tests.stream().anyMatch(test -> test.reachedMutants().get(mutant.number()));
    }

    /**
     * A sampled group gives at most {@code maxRuns} tests and, beyond the first {@link #MIN_RUNS}, at most the work of
     * {@code maxRuns} average tests.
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
