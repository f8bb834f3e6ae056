package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.BitSet;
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
    private final BitSet ran = new BitSet();
    private final Set<UserDesign> reloaded = new HashSet<>();
    private int nextNumber;

    Tries(Design design, List<Preset> presets, RunSchedule schedule) {
        this.design = design;
        this.presets = presets;
        this.schedule = schedule;
    }

    /** The number of a drawn chain. Under {@code flatMap}, jqwik draws from one seed again, and expects the same chain. */
    int numberOf(long seed) {
        return numbersBySeed.computeIfAbsent(seed, key -> nextNumber++);
    }

    /** Notes that the chain with this number has started. */
    void started(int number) {
        ran.set(number);
    }

    /**
     * Goes on with the first run that is missing. To recreate the failure of its last session, jqwik draws many chains, and runs
     * only the last.
     */
    void rewind() {
        nextNumber = ran.nextClearBit(0);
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
        notes.add(design.name() + ": " + Phrases.count(ran.cardinality(), "chain") + "; "
                + schedule.describeReplays(ran.nextClearBit(0)) + "; real sizes: "
                + schedule.describeWaves(ran.nextClearBit(0)));
        if (presets.equals(Presets.forRandomTests())) {
            notes.add("exhaustive: " + schedule.describeExhausted(ran.nextClearBit(0)));
        }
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
