package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.bench.mutation.MutantResult.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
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
 * that fails on it kills it. There are two phases:
 * <ol>
 *   <li>{@link #recordTests} runs every test once on the original code, with probes (inserted calls of
 *       {@link MutantProbes}). The probes record in which tests each mutant would behave differently.
 *   <li>{@link #testMutants} swaps in each mutant's class in turn, and runs those tests until one fails.
 * </ol>
 */
final class MutationAnalysis {
    private final Mutants mutants;
    private final Consumer<Map<String, byte[]>> redefine;

    /** The groups of tests, such as the parts of a test suite, with what the probes have recorded for each test. */
    private final List<RecordedGroup> groups = new ArrayList<>();

    /** @param redefine replaces the code of loaded classes; its argument maps class names to new class files */
    MutationAnalysis(Mutants mutants, Consumer<Map<String, byte[]>> redefine) {
        this.mutants = mutants;
        this.redefine = redefine;
    }

    /**
     * Runs each test on the original code, and returns the line and branch coverage.
     *
     * <p>Every mutant gets a probe, even if only a sample of the mutants is tested later. That way, the result for one
     * mutant does not depend on which others are in the sample.
     */
    IBundleCoverage recordTests(Supplier<List<MutationTarget.Group>> testGroups, Consumer<String> progress)
            throws IOException, ClassNotFoundException {
        CodeCoverage coverage = new CodeCoverage();
        Map<String, byte[]> probed = new HashMap<>();
        for (String name : mutants.classNames()) {
            byte[] withProbes = ProbeWriter.instrument(mutants.originalClassFile(name), mutants.ofClass(name));
            probed.put(name, coverage.instrument(name, withProbes));
        }
        MutantProbes.startRecording(mutants.all().size());
        MutantProbes.limitTo(MutantProbes.Cost.UNLIMITED);
        redefine.accept(probed);
        for (MutationTarget.Group group : testGroups.get()) {
            progress.accept("recording the " + group.tests().size() + " tests of " + group.name());
            List<RecordedTest> recorded = new ArrayList<>();
            for (MutationTarget.Test test : group.tests()) {
                String testName = group.name() + " #" + recorded.size();
                recorded.add(
                        RecordedTest.runAndRecord(testName, test, mutants.all().size()));
            }
            groups.add(new RecordedGroup(recorded, group.isSampled()));
        }
        restore(mutants.classNames());
        // Initialise all classes now. A static initialiser that ran under a mutant could leave wrong constants.
        for (String name : mutants.classNames()) {
            Class.forName(name);
        }
        return coverage.result();
    }

    /** Tests the chosen mutants, class by class. {@code maxRuns} limits a mutant's tests from each sampled group. */
    void testMutants(List<Mutant> chosen, int maxRuns, Consumer<MutantResult> results) {
        Map<String, List<Mutant>> byClass =
                chosen.stream().collect(Collectors.groupingBy(Mutant::className, TreeMap::new, Collectors.toList()));
        byClass.forEach((className, mutantsOfClass) -> {
            Set<RecordedTest> failedTests = new LinkedHashSet<>();
            for (Mutant mutant : mutantsOfClass) {
                results.accept(testMutant(mutant, testsFor(mutant, maxRuns), failedTests));
            }
            restore(List.of(className));
            // The original code is back, so the tests that failed on a mutant must pass again. If one still fails, a
            // mutant has corrupted static state, which would make all later results invalid.
            for (RecordedTest test : failedTests) {
                RecordedTest.requirePass("after the mutants of " + className + ", " + test.name(), test.test());
            }
        });
    }

    /** Runs tests on one mutant until one fails, and adds that test to {@code failedTests}. */
    private MutantResult testMutant(Mutant mutant, List<RecordedTest> tests, Set<RecordedTest> failedTests) {
        if (tests.isEmpty()) {
            // The mutant differs in no test. Either no test reaches its instruction, or the change has no effect there.
            boolean isReached = groups.stream().anyMatch(group -> group.reaches(mutant));
            Status status = isReached ? Status.NO_DIFFERENCE : Status.NOT_RUN;
            return new MutantResult(mutant, status, /* runs= */ 0, /* evidence= */ "");
        }
        redefine.accept(Map.of(mutant.className(), withCostProbes(mutants.mutatedClassFile(mutant))));
        int runs = 0;
        for (RecordedTest test : tests) {
            runs++;
            MutantResult result = test.runOnMutant(mutant, runs);
            if (!result.status().isSurvivor()) {
                failedTests.add(test);
                return result;
            }
        }
        return new MutantResult(mutant, Status.SURVIVED, runs, /* evidence= */ "");
    }

    /**
     * Returns the tests to run on a mutant, taking one from each group in turn. If a group can kill the mutant at all,
     * one of its first tests usually does. So this order finds a kill sooner than finishing one group before the next.
     */
    private List<RecordedTest> testsFor(Mutant mutant, int maxRuns) {
        Deque<Iterator<RecordedTest>> turns = new ArrayDeque<>();
        groups.forEach(group -> turns.add(group.testsFor(mutant, maxRuns).iterator()));
        List<RecordedTest> tests = new ArrayList<>();
        while (!turns.isEmpty()) {
            Iterator<RecordedTest> group = turns.remove();
            if (group.hasNext()) {
                tests.add(group.next());
                turns.add(group);
            }
        }
        return tests;
    }

    /**
     * Puts back the original code of these classes. The code still gets the probes that stop an endless loop, because a
     * mutant in another class can make even the original code loop for ever.
     */
    private void restore(List<String> classNames) {
        redefine.accept(classNames.stream()
                .collect(Collectors.toMap(name -> name, name -> withCostProbes(mutants.originalClassFile(name)))));
    }

    /** Adds only the probes that count calls, loop iterations and allocations, and so stop an endless loop. */
    private static byte[] withCostProbes(byte[] classFile) {
        return ProbeWriter.instrument(classFile, /* mutants= */ List.of());
    }
}
