package dev.pagetwin.checker.bench.mutation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/**
 * The recorded tests of one {@link MutationTarget.Group}. This class orders them, and picks those that
 * {@link MutationAnalysis} runs on each mutant. A mutant <em>differs</em> in a test if its changed instruction would
 * have given another result there than the original.
 */
final class RecordedGroup {
    /** This many tests are picked for a mutant regardless of their cost. */
    private static final int MIN_RUNS = 3;

    private final List<RecordedTest> tests = new ArrayList<>();
    private final double meanWork;
    private final boolean isSampled;

    /**
     * Orders the tests. A test goes into the first part if some mutant differs in it, but in no cheaper test. The
     * redundant tests follow. Both parts are shuffled, since neighbouring tests tend to be alike.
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
     * Picks the tests in which the mutant differs. If the group is sampled, it picks at most {@code maxRuns}, which
     * together cost no more than that many average tests.
     */
    List<RecordedTest> testsFor(Mutant mutant, int maxRuns) {
        List<RecordedTest> chosen = new ArrayList<>();
        double workLeft = maxRuns * meanWork;
        for (RecordedTest test : tests) {
            boolean isAffordable = chosen.size() < MIN_RUNS || test.cost().work() <= workLeft;
            boolean fits = !isSampled || (chosen.size() < maxRuns && isAffordable);
            if (fits && test.differingMutants().get(mutant.number())) {
                chosen.add(test);
                workLeft -= test.cost().work();
            }
        }
        return chosen;
    }
}
