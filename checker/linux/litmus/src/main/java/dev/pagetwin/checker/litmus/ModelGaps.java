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
 * The gaps that a litmus test has found in pagetwin's model. A gap is an outcome that a real kernel shows and the
 * model's reference design does not allow: the model is then wrong or incomplete. {@link JointTable} marks them in its
 * rows.
 */
final class ModelGaps {
    /** For the key of each case that has gaps: each such outcome, with the facts in which it differs from the model. */
    private final Map<Object, Map<RunOutcome, Set<Fact>>> gapsByCase = new HashMap<>();

    /**
     * Adds the outcomes of one kernel that the model does not allow.
     *
     * @param allowed given a case and a Linux release, returns the outcomes that the model allows
     */
    void addGapsOf(OutcomeTable<?> kernelTable, BiFunction<Litmus.Case, String, List<RunOutcome>> allowed) {
        Column kernel = kernelTable.tested();
        for (Litmus.Case testCase : kernelTable.test().cases()) {
            // A kernel's column has exactly one release.
            List<RunOutcome> allowedOutcomes =
                    allowed.apply(testCase, kernel.releases().get(0));
            for (RunOutcome outcome : kernel.runsOf(testCase).outcomes()) {
                Set<Fact> differences = outcome.differencesFromClosest(allowedOutcomes);
                if (!differences.isEmpty()) {
                    gapsByCase
                            .computeIfAbsent(testCase.key(), key -> new LinkedHashMap<>())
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

    /** Whether an outcome, from which the {@code hidden} facts have been removed, is a gap of a case. */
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
