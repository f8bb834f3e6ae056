package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The limits that one run has met. A limit is a known difference between the model and Linux ({@link ModelLimit}). From
 * then on, {@link #valueOrUnknown} reports the facts that it affects as unknown.
 */
final class ReachedLimits {
    private static final Set<String> CONTENT_FACTS = Set.of("data", "tag");

    private final Set<PlanLimit> met = EnumSet.noneOf(PlanLimit.class);

    /** The limits that had made folio sizes unknown when an {@code MADV_FREE} came. */
    private final Set<PlanLimit> metBeforeMadvFree = EnumSet.noneOf(PlanLimit.class);

    private final Map<ModelLimit, Set<String>> unknownFactsByLimit = new LinkedHashMap<>();

    void add(PlanLimit limit) {
        met.add(limit);
    }

    /**
     * MADV_FREE keeps or discards whole folios. So if their sizes are unknown, what a process reads afterwards is
     * unknown too.
     */
    void afterMadvFree() {
        for (PlanLimit name : met) {
            boolean hidesFolioSizes = ModelLimit.of(name).facts().containsAll(Set.of("head", "tail"));
            if (hidesFolioSizes) {
                metBeforeMadvFree.add(name);
            }
        }
    }

    Set<PlanLimit> met() {
        return met;
    }

    /** For each limit that shows in the run's outcome, the names of the facts that it has made unknown. */
    Map<ModelLimit, Set<String>> unknownFactsByLimit() {
        return unknownFactsByLimit;
    }

    /**
     * The value of a fact, or {@link RunOutcome#UNKNOWN} if a limit touches it. Any limit may change a cost or a
     * counter.
     *
     * @param isInSwap whether the fact is that of a page with a swap slot and no present PTE
     */
    String valueOrUnknown(String fact, String value, boolean isInSwap) {
        String reported = value;
        for (PlanLimit name : met) {
            ModelLimit limit = ModelLimit.of(name);
            boolean touches = limit.facts().contains(fact) && (isInSwap || !limit.onlyInSwap());
            boolean mayBeDiscarded = metBeforeMadvFree.contains(name) && CONTENT_FACTS.contains(fact);
            boolean isCostOrCounter = CallMeasure.named(fact) != null;
            if ((touches || mayBeDiscarded || isCostOrCounter) && !value.equals(RunOutcome.UNKNOWN)) {
                unknownFactsByLimit
                        .computeIfAbsent(limit, absent -> new LinkedHashSet<>())
                        .add(fact);
                reported = RunOutcome.UNKNOWN;
            }
        }
        return reported;
    }
}
