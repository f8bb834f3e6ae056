package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A chain of calls on which the implementation differs from the specification. The seed reproduces it; a counterexample
 * file cannot, because single steps never enter a fast loop.
 *
 * @param design the design's name
 * @param calls the calls from boot, of which the last fails
 */
public record BulkFailure(String design, Bounds bounds, List<String> calls, Divergence divergence) {
    private static final int MAX_DIFFERENCES = 5;

    /** The lines of a report: the machine, the numbered calls and the first differences. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("bulk calls fail with design " + design);
        lines.add(String.format(
                Locale.ROOT,
                "bounds mms=%d vas=%d pages=%d slots=%d granules=%d devices=%d",
                bounds.mms(),
                bounds.vas(),
                bounds.pages(),
                bounds.slots(),
                bounds.granules(),
                bounds.devices()));
        Profile profile = bounds.profile();
        lines.add("profile save=" + profile.save() + " slot-cache=" + profile.slotCache() + " device="
                + profile.device());
        for (int i = 0; i < calls.size(); i++) {
            lines.add(String.format(Locale.ROOT, "%3d  %s", i + 1, calls.get(i)));
        }
        lines.add("after call " + divergence.step() + ":");
        List<Difference> differences = divergence.differences();
        differences.stream()
                .limit(MAX_DIFFERENCES)
                .forEach(difference -> lines.add("  " + describe(difference.brief())));
        if (differences.size() > MAX_DIFFERENCES) {
            lines.add("  and " + (differences.size() - MAX_DIFFERENCES) + " more");
        }
        divergence.broken().forEach(invariant -> lines.add("  breaks " + invariant));
        return lines;
    }

    private static String describe(Difference difference) {
        return difference.path() + ": spec " + difference.spec() + ", impl " + difference.impl();
    }
}
