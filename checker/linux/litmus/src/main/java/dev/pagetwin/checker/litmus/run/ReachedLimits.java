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
 * Tracks the limits that one run of a test on the model has met. A <em>limit</em> is a known difference between the
 * model and Linux. {@link PlanLimit} is its name, and {@link ModelLimit} its description.
 *
 * <p>A test reports <em>facts</em>: named values such as {@code tag} or {@code dirty}. Once the run has met a limit,
 * {@link #valueOrUnknown} reports the facts that the limit affects as unknown.
 */
final class ReachedLimits {
    private static final Set<String> CONTENT_FACTS = Set.of("data", "tag");

    private final Set<PlanLimit> met = EnumSet.noneOf(PlanLimit.class);

    /** The limits that make folio sizes unknown, and that were met before an {@code MADV_FREE}. */
    private final Set<PlanLimit> metBeforeMadvFree = EnumSet.noneOf(PlanLimit.class);

    private final Map<ModelLimit, Set<String>> unknownFactsByLimit = new LinkedHashMap<>();

    void add(PlanLimit limit) {
        met.add(limit);
    }

    /**
     * Notes an {@code MADV_FREE}, which keeps or discards whole folios. If a limit has made their sizes unknown, the
     * data and tags that a process reads afterwards are unknown too.
     */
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

    /** For each limit that has made facts unknown in this run, the names of those facts. */
    Map<ModelLimit, Set<String>> unknownFactsByLimit() {
        return unknownFactsByLimit;
    }

    /**
     * Returns {@code value}, or {@link RunOutcome#UNKNOWN} if a limit that was met affects the fact. In that case, also
     * records the fact for {@link #unknownFactsByLimit()}. Every limit affects the costs and counters, such as the
     * number of faults.
     *
     * @param isInSwap whether the fact is that of a page with a swap slot and no present PTE
     */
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
