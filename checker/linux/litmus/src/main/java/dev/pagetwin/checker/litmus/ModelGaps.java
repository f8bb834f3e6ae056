package dev.pagetwin.checker.litmus;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;

/** Collects the gaps of a litmus test: the outcomes that a real kernel has, but that the model does not allow. */
final class ModelGaps {
    /**
     * For each {@link Litmus.Case#key} and gap, the facts in which it differs from the model's most similar outcome.
     */
    private final Map<Object, Map<RunOutcome, Set<Fact>>> gapsByCase = new HashMap<>();

    void addGapsOf(OutcomeTable<?> kernelTable, BiFunction<Litmus.Case, String, List<RunOutcome>> allowed) {
        Column kernel = kernelTable.tested();
        for (Litmus.Case testCase : kernelTable.test().cases()) {
            // A kernel has exactly one release. Only the model can stand for several.
            String release = kernel.releases().get(0);
            List<RunOutcome> allowedOutcomes = allowed.apply(testCase, release);
            for (RunOutcome outcome : kernel.runsOf(testCase).outcomes()) {
                Set<Fact> differences = outcome.differencesFromClosest(allowedOutcomes);
                if (!differences.isEmpty()) {
                    gapsByCase
                            .computeIfAbsent(testCase.key(), _ -> new LinkedHashMap<>())
                            .put(outcome, differences);
                }
            }
        }
    }

    int casesWithGaps() {
        return gapsByCase.size();
    }

    boolean hasGap(Litmus.Case testCase) {
        return gapsByCase.containsKey(testCase.key());
    }

    boolean isGap(Litmus.Case testCase, RunOutcome shown, Set<Fact> hidden) {
        Set<RunOutcome> gaps = gapsByCase.getOrDefault(testCase.key(), Map.of()).keySet();
        return gaps.stream().anyMatch(gap -> gap.without(hidden).equals(shown));
    }

    Set<Fact> differingFacts() {
        Set<Fact> facts = new TreeSet<>(Comparator.comparingInt(Fact::call).thenComparing(Fact::name));
        gapsByCase.values().forEach(ofCase -> ofCase.values().forEach(facts::addAll));
        return facts;
    }
}
