package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.report.UnreachedCoverage;
import dev.pagetwin.spec.preset.Preset;
import java.util.Collections;
import java.util.List;

/**
 * Tells what a random search should have tested, but has not tested yet. Such a <em>gap</em> is an operation that never
 * ran, or a required situation that never arose.
 *
 * @param checksChosenDesign false in pagetwin's self-test. A design that the user has chosen
 *     can make some operations impossible, and those do not count as gaps
 */
record SearchGaps(RandomSearch search, boolean checksChosenDesign) {
    /** Whether something required is missing, or a condition that the design expects to hold sometimes never held. */
    boolean hasGap() {
        return !requiredButMissing().isEmpty()
                || !search.coverage().conditionsNeverMet().isEmpty();
    }

    /** The tiny presets (named machine configurations) among these that enable an operation that never ran. */
    List<Preset> presetsForMissingOperations(List<Preset> presets) {
        List<String> missing = requiredButMissing();
        return presets.stream()
                .filter(preset -> preset.isTiny() && enablesAny(preset, missing))
                .toList();
    }

    /** The names of the required operations that never ran, and of the required properties that never applied. */
    private List<String> requiredButMissing() {
        return new UnreachedCoverage(search.rows(), search.coverage(), checksChosenDesign).requiredButMissing();
    }

    private static boolean enablesAny(Preset preset, List<String> operations) {
        return !Collections.disjoint(UnreachedCoverage.operationsOf(preset.name()), operations);
    }
}
