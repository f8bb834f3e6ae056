package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jacoco.core.analysis.IBundleCoverage;

/**
 * Runs a mutation analysis in one JVM. Running every test on every mutant would take too long, so {@link #recordTests}
 * first notes which mutants could affect each test.
 */
final class MutationAnalysis {
    private final Mutants mutants;
    private final Consumer<Map<String, byte[]>> classReplacer;

    private final List<RecordedGroup> groups = new ArrayList<>();

    /** @param classReplacer replaces the code of loaded classes, given class files by class name */
    MutationAnalysis(Mutants mutants, Consumer<Map<String, byte[]>> classReplacer) {
        this.mutants = mutants;
        this.classReplacer = classReplacer;
    }

    IBundleCoverage recordTests(Supplier<List<MutationTarget.Group>> testGroups, Consumer<String> progress)
            throws IOException, ClassNotFoundException {
        CodeCoverage coverage = new CodeCoverage();
        loadWithAllProbes(coverage);
        for (MutationTarget.Group group : testGroups.get()) {
            progress.accept("recording the " + group.tests().size() + " tests of " + group.name());
            groups.add(recordGroup(group));
        }
        loadOriginals(mutants.classNames());
        // A static initialiser that ran under a mutant could leave wrong constants.
        for (String name : mutants.classNames()) {
            Class.forName(name);
        }
        return coverage.result();
    }

    /** Untested mutants get a probe too, so that one mutant's result does not depend on the choice of others. */
    private void loadWithAllProbes(CodeCoverage coverage) throws IOException {
        Map<String, byte[]> classFiles = new HashMap<>();
        for (String name : mutants.classNames()) {
            byte[] withProbes = ProbeWriter.instrument(mutants.originalClassFile(name), mutants.ofClass(name));
            classFiles.put(name, coverage.instrument(name, withProbes));
        }
        MutantProbes.startRecording(mutants.all().size());
        MutantProbes.limitTo(MutantProbes.Cost.UNLIMITED);
        classReplacer.accept(classFiles);
    }

    private RecordedGroup recordGroup(MutationTarget.Group group) {
        int mutantCount = mutants.all().size();
        List<RecordedTest> recorded = new ArrayList<>();
        for (MutationTarget.Test test : group.tests()) {
            String testName = group.name() + " #" + recorded.size();
            recorded.add(RecordedTest.runAndRecord(testName, test, mutantCount));
        }
        return new RecordedGroup(recorded, group.isSampled());
    }

    /** @param maxRuns how many tests a mutant gets from one group. A group may be exempt from this limit */
    void testMutants(List<Mutant> chosen, int maxRuns, Consumer<MutantResult> listener) {
        Map<String, List<Mutant>> byClass =
                chosen.stream().collect(Collectors.groupingBy(Mutant::className, TreeMap::new, Collectors.toList()));
        byClass.forEach((className, mutantsOfClass) -> {
            Set<RecordedTest> failedTests = new LinkedHashSet<>();
            for (Mutant mutant : mutantsOfClass) {
                List<RecordedTest> tests = testsFor(mutant, maxRuns);
                listener.accept(tests.isEmpty() ? resultWithoutTests(mutant) : testMutant(mutant, tests, failedTests));
            }
            loadOriginals(List.of(className));
            requirePassAgain(failedTests, className);
        });
    }

    /** Interleaves the groups, since a group that can kill the mutant usually does so in its first tests. */
    private List<RecordedTest> testsFor(Mutant mutant, int maxRuns) {
        List<List<RecordedTest>> testsByGroup =
                groups.stream().map(group -> group.testsFor(mutant, maxRuns)).toList();
        int longest = testsByGroup.stream().mapToInt(List::size).max().orElse(0);
        List<RecordedTest> tests = new ArrayList<>();
        for (int position = 0; position < longest; position++) {
            for (List<RecordedTest> testsOfGroup : testsByGroup) {
                if (position < testsOfGroup.size()) {
                    tests.add(testsOfGroup.get(position));
                }
            }
        }
        return tests;
    }

    private MutantResult resultWithoutTests(Mutant mutant) {
        boolean isReached = groups.stream().anyMatch(group -> group.reaches(mutant));
        Status status = isReached ? Status.NO_DIFFERENCE : Status.NOT_RUN;
        return new MutantResult(mutant, status, /* runs= */ 0, /* evidence= */ "");
    }

    private MutantResult testMutant(Mutant mutant, List<RecordedTest> tests, Set<RecordedTest> failedTests) {
        classReplacer.accept(Map.of(mutant.className(), withCostProbes(mutants.mutatedClassFile(mutant))));
        int runs = 0;
        for (RecordedTest test : tests) {
            runs++;
            MutantResult result = test.runOnMutant(mutant, runs);
            boolean hasFailed = !result.status().isSurvivor();
            if (hasFailed) {
                failedTests.add(test);
                return result;
            }
        }
        return new MutantResult(mutant, Status.SURVIVED, runs, /* evidence= */ "");
    }

    /** A test that still fails on the original code shows corrupt static state, which invalidates later results. */
    private static void requirePassAgain(Set<RecordedTest> failedTests, String className) {
        for (RecordedTest recorded : failedTests) {
            RecordedTest.requirePass("after the mutants of " + className + ", " + recorded.name(), recorded.test());
        }
    }

    /** The cost probes stay, because a mutant in another class can make original code loop for ever. */
    private void loadOriginals(List<String> classNames) {
        classReplacer.accept(classNames.stream()
                .collect(Collectors.toMap(name -> name, name -> withCostProbes(mutants.originalClassFile(name)))));
    }

    private static byte[] withCostProbes(byte[] classFile) {
        return ProbeWriter.instrument(classFile, /* mutants= */ List.of());
    }

    /** Picks the tests of one group that could catch a mutant: those in which it differs from the original. */
    private static final class RecordedGroup {
        /** This many tests are picked for a mutant regardless of their cost. */
        private static final int MIN_RUNS = 3;

        private final List<RecordedTest> tests = new ArrayList<>();

        private final double meanWork;
        /** A mutant gets only a sample of the tests if they are many and alike. */
        private final boolean isSampled;

        /**
         * A test is redundant, and comes last, if each mutant that differs in it also differs in a cheaper test. Both
         * kinds are shuffled, since neighbouring tests tend to be alike.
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
            meanWork = tests.stream()
                    .mapToLong(test -> test.cost().work())
                    .average()
                    .orElse(0);
        }

        boolean reaches(Mutant mutant) {
            return tests.stream().anyMatch(test -> test.reachedMutants().get(mutant.number()));
        }

        /**
         * A sampled group gives at most {@code maxRuns} tests and, beyond the first {@link #MIN_RUNS}, at most the work
         * of {@code maxRuns} average tests.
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
}
