package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The limits that one run has met, which make facts unknown. */
final class ReachedLimits {
    private static final Set<String> CONTENT_FACTS = Set.of("data", "tag");

    private final Set<PlanLimit> met = EnumSet.noneOf(PlanLimit.class);

    /** The limits that make folio sizes unknown, and that were met before an {@code MADV_FREE}. */
    private final Set<PlanLimit> metBeforeMadvFree = EnumSet.noneOf(PlanLimit.class);

    private final Map<ModelLimit, Set<String>> unknownFactsByLimit = new LinkedHashMap<>();

    void add(PlanLimit limit) {
        met.add(limit);
    }

    /** {@code MADV_FREE} keeps or discards whole folios, so if their sizes are unknown, later data and tags are too. */
    void afterMadvFree() {
        for (PlanLimit name : met) {
            // The facts "head" and "tail" are the page flags that show where a folio begins and ends.
            boolean hidesFolioSizes = ModelLimit.of(name).facts().containsAll(Set.of("head", "tail"));
            if (hidesFolioSizes) {
                metBeforeMadvFree.add(name);
            }
        }
    }

    Set<PlanLimit> met() {
        return met;
    }

    Map<ModelLimit, Set<String>> unknownFactsByLimit() {
        return unknownFactsByLimit;
    }

    /** Records a fact that becomes unknown. Every limit affects the measures. */
    String valueOrUnknown(String fact, String value, boolean isInSwap) {
        String reported = value;
        for (PlanLimit name : met) {
            ModelLimit limit = ModelLimit.of(name);
            boolean isListedByLimit = limit.facts().contains(fact) && (isInSwap || !limit.onlyInSwap());
            boolean mayBeDiscarded = metBeforeMadvFree.contains(name) && CONTENT_FACTS.contains(fact);
            boolean isCostOrCounter = CallMeasure.named(fact) != null;
            if ((isListedByLimit || mayBeDiscarded || isCostOrCounter) && !value.equals(RunOutcome.UNKNOWN)) {
                unknownFactsByLimit
                        .computeIfAbsent(limit, _ -> new LinkedHashSet<>())
                        .add(fact);
                reported = RunOutcome.UNKNOWN;
            }
        }
        return reported;
    }
}
