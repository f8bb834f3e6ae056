package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jacoco.core.analysis.IBundleCoverage;

/**
 * Runs a mutation analysis inside one JVM. A mutant is the code under test with one instruction changed, and a test
 * that fails on it kills it. Running every test on every mutant would take too long, so there are two phases:
 * <ol>
 *   <li>{@link #recordTests} runs every test once on the original code, and notes which mutants could affect it. For
 *       example, a mutant that turns {@code a < b} into {@code a <= b} affects only tests that get there with
 *       {@code a == b}.
 *   <li>{@link #testMutants} loads each mutant in turn, and runs a sample of the tests that it could affect, until
 *       one fails.
 * </ol>
 *
 * <p>Both phases insert <em>probes</em> into the bytecode, which are calls of {@link MutantProbes}. Mutant probes take
 * the notes of the first phase. Cost probes count calls, loop iterations and allocations, to stop an endless loop.
 */
final class MutationAnalysis {
    private final Mutants mutants;
    private final Consumer<Map<String, byte[]>> classReplacer;

    /** The groups of tests, such as the parts of a test suite, with the notes of the first phase. */
    private final List<RecordedGroup> groups = new ArrayList<>();

    /** @param classReplacer replaces the code of loaded classes; its argument maps class names to new class files */
    MutationAnalysis(Mutants mutants, Consumer<Map<String, byte[]>> classReplacer) {
        this.mutants = mutants;
        this.classReplacer = classReplacer;
    }

    /** Runs each test on the original code, and returns the line and branch coverage. */
    IBundleCoverage recordTests(Supplier<List<MutationTarget.Group>> testGroups, Consumer<String> progress)
            throws IOException, ClassNotFoundException {
        CodeCoverage coverage = new CodeCoverage();
        loadWithAllProbes(coverage);
        for (MutationTarget.Group group : testGroups.get()) {
            progress.accept("recording the " + group.tests().size() + " tests of " + group.name());
            groups.add(recordGroup(group));
        }
        loadOriginals(mutants.classNames());
        // Initialise all classes now. A static initialiser that ran under a mutant could leave wrong constants.
        for (String name : mutants.classNames()) {
            Class.forName(name);
        }
        return coverage.result();
    }

    /**
     * Loads the original code with both kinds of probe, and with the measurement of coverage. Even the mutants that
     * will not be tested get a probe, so that the result for one mutant does not depend on which others are chosen.
     */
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

    /**
     * Tests the chosen mutants, class by class, and passes each result to {@code listener}.
     *
     * @param maxRuns how many tests a mutant gets from one group. A group may be exempt from this limit
     */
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

    /**
     * The tests picked for a mutant: the first of each group, then the second of each group, and so on. If a
     * group can kill the mutant at all, one of its first tests usually does, so this order finds a kill soon.
     */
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

    /** For a mutant that affects no test: either no test reaches its instruction, or the change has no effect there. */
    private MutantResult resultWithoutTests(Mutant mutant) {
        boolean isReached = groups.stream().anyMatch(group -> group.reaches(mutant));
        Status status = isReached ? Status.NO_DIFFERENCE : Status.NOT_RUN;
        return new MutantResult(mutant, status, /* runs= */ 0, /* evidence= */ "");
    }

    /** Loads a mutant, and runs the tests until one fails. Adds that test to {@code failedTests}. */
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

    /**
     * Once the original code is back, the tests that failed on its mutants must pass again. If one still fails, a
     * mutant has corrupted static state, which would make all later results invalid.
     */
    private static void requirePassAgain(Set<RecordedTest> failedTests, String className) {
        for (RecordedTest recorded : failedTests) {
            RecordedTest.requirePass("after the mutants of " + className + ", " + recorded.name(), recorded.test());
        }
    }

    /**
     * Puts back the original code of these classes. The code keeps its cost probes, because a mutant in another class
     * can make even the original code loop for ever.
     */
    private void loadOriginals(List<String> classNames) {
        classReplacer.accept(classNames.stream()
                .collect(Collectors.toMap(name -> name, name -> withCostProbes(mutants.originalClassFile(name)))));
    }

    private static byte[] withCostProbes(byte[] classFile) {
        return ProbeWriter.instrument(classFile, /* mutants= */ List.of());
    }
}
