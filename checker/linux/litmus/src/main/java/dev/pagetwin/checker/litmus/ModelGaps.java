package dev.pagetwin.checker.litmus;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;

/**
 * Collects the gaps that a litmus test has found in pagetwin's model. A litmus test is a short program of system calls,
 * and a <em>case</em> is one concrete version of it. A run of a case has an <em>outcome</em>, made of <em>facts</em>
 * such as a call's result.
 *
 * <p>A <em>gap</em> is an outcome that a real kernel has, but that the model does not allow. The model is then wrong or
 * incomplete. {@link JointTable} marks the gaps in the table that it prints.
 */
final class ModelGaps {
    /**
     * The gaps of each case, by {@link Litmus.Case#key}. The inner map has, for each gap, the facts in which it differs
     * from the most similar outcome of the model.
     */
    private final Map<Object, Map<RunOutcome, Set<Fact>>> gapsByCase = new HashMap<>();

    /**
     * Adds the outcomes of one kernel that the model does not allow.
     *
     * @param allowed given a case and a Linux release, returns the outcomes that the model allows
     */
    void addGapsOf(OutcomeTable<?> kernelTable, BiFunction<Litmus.Case, String, List<RunOutcome>> allowed) {
        Column kernel = kernelTable.tested();
        for (Litmus.Case testCase : kernelTable.test().cases()) {
            // The list has exactly one element for a kernel. Only the model can stand for several releases.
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

    /**
     * Whether an outcome in the printed table is a gap of a case.
     *
     * @param shown the outcome as printed
     * @param hidden the facts that the table leaves out, and that {@code shown} therefore lacks
     */
    boolean isGap(Litmus.Case testCase, RunOutcome shown, Set<Fact> hidden) {
        Set<RunOutcome> gaps = gapsByCase.getOrDefault(testCase.key(), Map.of()).keySet();
        return gaps.stream().anyMatch(gap -> gap.without(hidden).equals(shown));
    }

    /** All facts in which a gap differs from the model, sorted by call and name. */
    Set<Fact> differingFacts() {
        Set<Fact> facts = new TreeSet<>(Comparator.comparingInt(Fact::call).thenComparing(Fact::name));
        gapsByCase.values().forEach(ofCase -> ofCase.values().forEach(facts::addAll));
        return facts;
    }
}
