package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.List;
import java.util.function.Function;

/**
 * Judges a {@link Place} of a design (the implementation under test) that keeps an object for each swap slot that was
 * ever used. That may be a leak of saved tags, or just a table that is indexed by slot. The object counts of a single
 * {@link LeakTrial} cannot tell which, so this rule also looks at the other trials.
 */
final class ObjectPerSlotRule {
    private final Place place;
    private final Function<WorkloadVariant, LeakTrial> rerunWithOtherTags;

    /** Whether the design has asked the kernel for memory for saved tags, in any trial. */
    private final boolean allocatesTagBuffers;

    /** Whether the design has freed the place's objects, in any trial. */
    private final boolean isEverFreed;

    /**
     * Creates the rule for one place.
     *
     * @param rerunWithOtherTags repeats a trial with the same settings, but with other tags
     */
    ObjectPerSlotRule(Place place, List<LeakTrial> trials, Function<WorkloadVariant, LeakTrial> rerunWithOtherTags) {
        this.place = place;
        this.rerunWithOtherTags = rerunWithOtherTags;
        this.allocatesTagBuffers = trials.stream().anyMatch(LeakTrial::hasAllocatedTagBuffer);
        this.isEverFreed = trials.stream().anyMatch(trial -> frees(trial, place));
    }

    private static boolean frees(LeakTrial trial, Place place) {
        return PlaceUsage.classify(trial, place, /* isObjectPerSlotALeak= */ () -> false) == PlaceUsage.FREED;
    }

    /** Whether the objects that this trial has left for each slot are leaked. */
    boolean isLeak(LeakTrial trial) {
        if (isEverFreed) {
            // The design frees these objects on another kernel path, so it has forgotten to do so on this path.
            return true;
        }
        if (!allocatesTagBuffers) {
            // Such a design models tags that are stored on the swap device itself.
            return false;
        }
        return holdsTags(trial);
    }

    /** The place's field holds tags if other tags give it other values. */
    private boolean holdsTags(LeakTrial trial) {
        return trial.differsIn(place.field(), rerunWithOtherTags.apply(trial.variant()));
    }
}
