package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunnableCases;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Runs all cases of a litmus test on one design, and holds their raw results. {@link DesignColumn} then selects from
 * these results, and builds the table that the user sees.
 *
 * <p>A <em>case</em> is the test's program with one value for each variable. It runs once for each path that Linux
 * could take through it, and its {@link CaseResult} sums up these runs.
 *
 * @param runner the runner that was used, for callers that want to run a case again
 * @param runnable the cases that the design can run, and the reasons for leaving out the others
 * @param resultsByCase the result of every case that was tried, including the skipped cases, by the case's key
 */
record DesignResults(CaseRunner runner, RunnableCases runnable, Map<Object, CaseResult> resultsByCase) {
    /**
     * Runs every case of a test. A failing case does not stop the test, since the table must show all cases that fail.
     */
    static DesignResults run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        CaseRunner runner = new CaseRunner(design, compare);
        Map<Object, CaseResult> resultsByCase = new LinkedHashMap<>();
        String name = test.fileName() + " on " + design.name();
        // The callback returns why a case is skipped, or null. We can only find that out by running the case, so the
        // callback runs it and stores the result too.
        RunnableCases runnable = RunnableCases.of(test, DesignColumn.PAGE_SIZE, testCase -> {
            if (stop.shouldStop()) {
                return "interrupted";
            }
            int cases = test.cases().size();
            progress.at(
                    name + String.format(Locale.ROOT, ", case %,d of %,d", resultsByCase.size() + 1, cases),
                    resultsByCase.size(),
                    cases);
            // Some cases end with added calls that read every page back. Drop these calls, since the runner checks all
            // pages by itself.
            CaseResult result = runner.run(test, testCase.withProgram(testCase.programWithoutFinalReads()));
            resultsByCase.put(testCase.key(), result);
            return result.skipReason();
        });
        return new DesignResults(runner, runnable, resultsByCase);
    }

    CaseResult resultOf(Litmus.Case testCase) {
        return Optional.ofNullable(resultsByCase.get(testCase.key())).orElseThrow();
    }

    /** The first failure for each distinct reason. Cases with fewer calls chosen for {@code any} come first. */
    List<DesignFailure> failures() {
        Map<String, DesignFailure> byReason = new LinkedHashMap<>();
        for (Litmus.Case testCase : runnable.test().cases()) {
            for (CaseResult.FailedRun run : resultOf(testCase).failures()) {
                byReason.putIfAbsent(DesignFailure.reasonOf(run), new DesignFailure(runnable.test(), testCase, run));
            }
        }
        return List.copyOf(byReason.values());
    }

    /**
     * Maps each {@link ModelLimit} that has affected these cases to the names of the facts that it hides. A limit is a
     * known difference between the model and Linux. A fact is a value that a call shows, such as {@code tag}, and a
     * hidden fact is reported as unknown.
     */
    Map<ModelLimit, Set<String>> factsHiddenByLimits(List<Litmus.Case> cases) {
        Map<ModelLimit, Set<String>> limits = new LinkedHashMap<>();
        for (Litmus.Case testCase : cases) {
            Map<ModelLimit, ? extends Collection<String>> limitsOfCase =
                    resultOf(testCase).limits();
            limitsOfCase.forEach((limit, facts) ->
                    limits.computeIfAbsent(limit, _ -> new LinkedHashSet<>()).addAll(facts));
        }
        return limits;
    }

    /** The number of runs in which an allocation was made to fail. A test asks for that with {@code fail-nth}. */
    long injectedRuns() {
        return resultsByCase.values().stream()
                .mapToLong(CaseResult::injectedRuns)
                .sum();
    }
}
