package dev.pagetwin.checker.bench.mutation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** The tests of one group, in the order in which mutants get them. */
final class RecordedGroup {
    /** A mutant gets so many tests whatever they cost. */
    private static final int MIN_RUNS = 3;

    private final List<RecordedTest> tests = new ArrayList<>();
    private final double meanWork;
    private final boolean isSampled;

    /** Tests that add to the coverage of cheaper ones come first. Neighbours are alike, so both parts are shuffled. */
    RecordedGroup(List<RecordedTest> recorded, boolean isSampled) {
        this.isSampled = isSampled;
        List<RecordedTest> cheapestFirst = new ArrayList<>(recorded);
        cheapestFirst.sort(Comparator.comparingLong(test -> test.cost().work()));
        List<RecordedTest> redundant = new ArrayList<>();
        BitSet covered = new BitSet();
        for (RecordedTest test : cheapestFirst) {
            int before = covered.cardinality();
            covered.or(test.differing());
            (covered.cardinality() > before ? tests : redundant).add(test);
        }
        Collections.shuffle(tests, new Random(0));
        Collections.shuffle(redundant, new Random(0));
        tests.addAll(redundant);
        meanWork =
                tests.stream().mapToLong(test -> test.cost().work()).average().orElse(0);
    }

    boolean reaches(Mutant mutant) {
        return tests.stream().anyMatch(test -> test.reached().get(mutant.number()));
    }

    /**
     * The tests in which the mutant differs. A sample has up to {@code maxRuns} of them, within the cost of as many
     * average tests.
     */
    List<RecordedTest> testsFor(Mutant mutant, int maxRuns) {
        List<RecordedTest> chosen = new ArrayList<>();
        double workLeft = maxRuns * meanWork;
        for (RecordedTest test : tests) {
            boolean isAffordable = chosen.size() < MIN_RUNS || test.cost().work() <= workLeft;
            boolean fits = !isSampled || chosen.size() < maxRuns && isAffordable;
            if (fits && test.differing().get(mutant.number())) {
                chosen.add(test);
                workLeft -= test.cost().work();
            }
        }
        return chosen;
    }
}
