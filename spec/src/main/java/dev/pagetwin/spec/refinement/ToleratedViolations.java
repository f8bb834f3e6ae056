package dev.pagetwin.spec.refinement;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Decides which of the specification's checks a design may fail. Some checks describe how arm64 does it, and a design
 * may be correct without doing the same.
 */
public final class ToleratedViolations {
    private ToleratedViolations() {}

    /**
     * Whether a design is allowed to violate a property, because the violation only shows that it works unlike arm64.
     *
     * @param property the name of the violated invariant, or of the violated rule about the order of hardware events
     */
    public static boolean permits(String property, Machine after, Accounting counters, List<HardwareEvent> events) {
        return switch (property) {
            case "ClearingPrecedesFlag", "TagStateIsWellFormed" -> true; // these describe only arm64's bookkeeping
            // A design must not set the flag before it writes the tags, but may set it without writing any.
            case "FlagAfterTags" -> !writesTagsAfterFlag(events);
            // Allowed if the only tags that seem lost belong to pages that are being swapped or migrated.
            case "NoLostTags" -> holds(property, withoutPagesInTransit(after), counters);
            default -> false;
        };
    }

    /**
     * Whether the step sets {@code PG_mte_tagged} on a page and then writes its tags. Setting the flag without any
     * write is allowed, since a design may have written the tags in an earlier step.
     */
    private static boolean writesTagsAfterFlag(List<HardwareEvent> events) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.FlagSet flag
                    && events.indexOf(new HardwareEvent.TagsWritten(flag.page())) > events.indexOf(flag)) {
                return true;
            }
        }
        return false;
    }

    private static boolean holds(String name, Machine m, Accounting counters) {
        Checks checks = new Checks();
        Invariants.ALL.stream()
                .filter(invariant -> invariant.name().equals(name))
                .forEach(invariant -> invariant.judge(m, counters, checks));
        return checks.broken().isEmpty();
    }

    /**
     * The state without the swap and migration entries of pages that are in the swap cache, being swapped in, or
     * migrating. A design may keep their tags anywhere. The tags are checked later, once the page is mapped again or
     * exists only on the swap device.
     */
    private static Machine withoutPagesInTransit(Machine m) {
        Machine out = m;
        for (MmId mm : m.mms().keys()) {
            if (m.mm(mm).call() instanceof Call.Installing) {
                out = out.withCall(mm, null);
            }
            for (Va va : m.mm(mm).ptes().keys()) {
                Pte pte = m.mm(mm).ptes().at(va);
                if (pte instanceof Pte.Migration || (pte instanceof Pte.Swap swap && inTransit(m, swap.slot()))) {
                    out = out.withMm(mm, out.mm(mm).withoutPte(va));
                }
            }
        }
        for (Offset offset : m.file().entries().keys()) {
            if (m.file().entries().at(offset) instanceof FileEntry.Swapped swapped && inTransit(m, swapped.slot())) {
                out = out.withFile(new SharedFile(
                        out.file().entries().without(offset), m.file().ghost()));
            }
        }
        return out;
    }

    private static boolean inTransit(Machine m, SlotId slot) {
        boolean isInSwapCache = m.cachedAt(slot) != null;
        return isInSwapCache || m.claimed(slot);
    }
}
