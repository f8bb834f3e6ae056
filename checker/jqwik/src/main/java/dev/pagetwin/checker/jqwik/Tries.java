package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.search.RunSchedule;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The tries of one property on one design: their numbers in the {@link RunSchedule}, and what they have tested. */
final class Tries {
    private final Design design;
    private final List<Preset> presets;
    private final RunSchedule schedule;
    private final Map<Long, Integer> numbersBySeed = new HashMap<>();
    private final Set<UserDesign> reloaded = new HashSet<>();

    Tries(Design design, List<Preset> presets, RunSchedule schedule) {
        this.design = design;
        this.presets = presets;
        this.schedule = schedule;
    }

    /**
     * Numbers the seeds in the order in which they first come. A counter would not do: after a failure jqwik draws the
     * same seeds twice, and under {@code flatMap} it makes a new generator for each try.
     */
    int numberOf(long seed) {
        return numbersBySeed.computeIfAbsent(seed, key -> numbersBySeed.size());
    }

    /** Counts the lines that run in another load of the design's classes. */
    void addLoaded(Design loaded) {
        if (loaded != design && loaded instanceof UserDesign own) {
            reloaded.add(own);
        }
    }

    int drawn() {
        return numbersBySeed.size();
    }

    Design design() {
        return design;
    }

    /** What a passing property has tested, and what it has not. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        notes.add(design.name() + ": " + Phrases.count(drawn(), "chain") + "; " + schedule.describeReplays(drawn())
                + "; real sizes: " + schedule.describeWaves(drawn()));
        notes.addAll(DesignPresets.notes(presets, design));
        notes.addAll(design.notes());
        if (design instanceof UserDesign own) {
            reloaded.forEach(
                    other -> own.lineCoverage().merge(other.lineCoverage().hits()));
            notes.addAll(own.lineCoverage().notes());
        }
        return notes;
    }
}
