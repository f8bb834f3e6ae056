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

/** The raw results of all cases of a litmus test on one design. {@code resultsByCase} includes the skipped cases. */
record DesignResults(CaseRunner runner, RunnableCases runnable, Map<Object, CaseResult> resultsByCase) {
    /** A failing case does not stop the test, since the table must show all cases that fail. */
    static DesignResults run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        CaseRunner runner = new CaseRunner(design, compare);
        Map<Object, CaseResult> resultsByCase = new LinkedHashMap<>();
        String name = test.fileName() + " on " + design.name();
        // Only a run shows why a case is skipped, so the callback runs it and stores the result too.
        RunnableCases runnable = RunnableCases.of(test, DesignColumn.PAGE_SIZE, testCase -> {
            if (stop.shouldStop()) {
                return "interrupted";
            }
            int cases = test.cases().size();
            progress.at(
                    name + String.format(Locale.ROOT, ", case %,d of %,d", resultsByCase.size() + 1, cases),
                    resultsByCase.size(),
                    cases);
            // Drop the final reads, since the runner checks all pages by itself.
            CaseResult result = runner.run(test, testCase.withProgram(testCase.programWithoutFinalReads()));
            resultsByCase.put(testCase.key(), result);
            return result.skipReason();
        });
        return new DesignResults(runner, runnable, resultsByCase);
    }

    CaseResult resultOf(Litmus.Case testCase) {
        return Optional.ofNullable(resultsByCase.get(testCase.key())).orElseThrow();
    }

    /** The first failure for each reason. Cases with fewer calls for {@code any} come first. */
    List<DesignFailure> failures() {
        Map<String, DesignFailure> byReason = new LinkedHashMap<>();
        for (Litmus.Case testCase : runnable.test().cases()) {
            for (CaseResult.FailedRun run : resultOf(testCase).failures()) {
                byReason.putIfAbsent(DesignFailure.reasonOf(run), new DesignFailure(runnable.test(), testCase, run));
            }
        }
        return List.copyOf(byReason.values());
    }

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

    long injectedRuns() {
        return resultsByCase.values().stream()
                .mapToLong(CaseResult::injectedRuns)
                .sum();
    }
}
