package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.report.UnreachedCoverage;
import dev.pagetwin.spec.preset.Preset;
import java.util.Collections;
import java.util.List;

/**
 * The required operations and situations that a search has not reached yet. Operations that a chosen design makes
 * impossible do not count.
 */
record SearchGaps(RandomSearch search, boolean checksChosenDesign) {
    boolean hasGap() {
        return !requiredButMissing().isEmpty()
                || !search.coverage().conditionsNeverMet().isEmpty();
    }

    List<Preset> presetsForMissingOperations(List<Preset> presets) {
        List<String> missing = requiredButMissing();
        return presets.stream()
                .filter(preset -> preset.isTiny() && enablesAny(preset, missing))
                .toList();
    }

    private List<String> requiredButMissing() {
        return new UnreachedCoverage(search.rows(), search.coverage(), checksChosenDesign).requiredButMissing();
    }

    private static boolean enablesAny(Preset preset, List<String> operations) {
        return !Collections.disjoint(UnreachedCoverage.operationsOf(preset.name()), operations);
    }
}
