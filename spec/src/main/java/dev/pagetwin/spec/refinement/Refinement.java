package dev.pagetwin.spec.refinement;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The ways in which a <em>design</em>, a user's own mechanism for tags or contpte, may differ from the specification,
 * which describes arm64's mechanism. The checker takes each step in both, and asks here whether a difference is
 * allowed. A design chooses:
 *
 * <ol>
 *   <li>how often saving tags allocates, and whether its store of saved tags can be full ({@link #outcome});
 *   <li>when a page gets its tags, {@code PG_mte_tagged} and tag storage, and which tags to save ({@code adopt});
 *   <li>what free frames hold ({@link #withoutFreeTags});
 *   <li>where the tags of a page are while it is swapped or migrated, and which lock guards them ({@link #permits});
 *   <li>which PTEs of a contpte block get the dirty bit of a racing store ({@link SpreadDirtyBit}).
 * </ol>
 *
 * <p>After each step the specification adopts these choices, and keeps its own record of what programs stored. The
 * invariants, the monitors and each {@link DesignPromise} then judge the result.
 */
public final class Refinement {
    private static final Result NO_MEMORY = new Result.Failed(Errno.ENOMEM);

    private Refinement() {}

    // ---- allocation

    /**
     * Takes the step in the specification, following the design on whether saving tags fails. If the design succeeds
     * although an allocation failure was injected, it has just allocated less often, and the specification succeeds
     * too. If the design reports ENOMEM, the specification does so only if a failure or a race for the design's lock
     * was injected, or if the design's store may be full. The caller reports any difference that remains.
     */
    public static Outcome outcome(Op op, Machine before, Result designResult) {
        Outcome specified = op.apply(before);
        if (specified.result() instanceof Result.Rejected || specified.result().equals(designResult)) {
            return specified;
        }
        Op withoutRace = Raced.without(op); // a Raced wraps a step together with a concurrent event
        boolean isInjected =
                withoutRace instanceof SavesTags save && (save.tagalloc().injects() || Raced.hasLockRace(op));
        boolean isAllowed = !designResult.equals(NO_MEMORY) || isInjected || storeMayBeFull(withoutRace, before);
        return isAllowed ? chosen(op, designResult).step(before) : specified;
    }

    /** Returns the operation, changed so that its tag allocation fails exactly if the design has reported ENOMEM. */
    public static Op chosen(Op op, Result designResult) {
        if (op instanceof Raced raced) {
            return new Raced(chosen(raced.alone(), designResult), raced.race());
        }
        Op.Alloc failing = designResult.equals(NO_MEMORY) ? Op.Alloc.FAILS : Op.Alloc.OK;
        return op instanceof SavesTags save ? save.withTagalloc(failing) : op;
    }

    /** The <em>promise</em>, or rule for designs, that is broken if the design's result differs from the outcome's. */
    public static DesignPromise brokenBy(Result designResult) {
        return designResult.equals(NO_MEMORY) ? DesignPromise.SAVES : DesignPromise.RESULTS;
    }

    /**
     * Whether the design's store may already hold other tags: tags saved for another slot, or for another swap entry of
     * this slot. Only then may the design refuse a save without an injected failure.
     */
    private static boolean storeMayBeFull(Op op, Machine m) {
        // A shmem page gets its slot in this step. Any other page has one already.
        int ownSlots = op instanceof Pageout.Writepage ? 0 : 1;
        if (m.slots().count(slot -> slot.state() != SlotState.FREE) > ownSlots) {
            return true;
        }
        // The page's own slot may have tags already, if an earlier unmap has made a swap entry (a user) for it.
        return op instanceof Reclaim.Unmap && m.bounds().slotIds().stream().anyMatch(slot -> m.users(slot) > 0);
    }

    // ---- initialising, saving and restoring

    /** The promise that the design's state breaks, or null if the state differs only by the allowed choices. */
    public static @Nullable DesignPromise brokenBy(Machine specified, Machine design) {
        Machine adopted = design == specified ? design : adopt(specified, design);
        if (adopted.equals(design)) {
            return null;
        }
        boolean ptesDiffer = adopted.mms().keys().stream()
                .anyMatch(mm -> design.alive(mm)
                        && !adopted.mm(mm).ptes().equals(design.mm(mm).ptes()));
        return ptesDiffer ? DesignPromise.PAGE_TABLES : DesignPromise.CORE_MM; // CORE_MM: any other difference
    }

    /** Returns the specification's state with the design's tags, tag flags, tag storage and saved tags. */
    private static Machine adopt(Machine specified, Machine design) {
        IdMap<Pfn, Page> pages = IdMap.of(
                specified.bounds().pfns(),
                pfn -> withTagsOf(design.page(pfn), specified.page(pfn))
                        .withReserved(design.page(pfn).reserved()));
        Machine out = new Machine(
                specified.bounds(),
                specified.mms(),
                specified.file(),
                specified.folios(),
                pages,
                specified.slots(),
                design.tagStore(),
                specified.devices());
        for (MmId mm : specified.mms().keys()) {
            for (Va va : specified.mm(mm).ptes().keys()) {
                Pte.Present entry = specified.mm(mm).present(va);
                Pte.Present chosen = design.alive(mm) ? design.mm(mm).present(va) : null;
                // A design may reserve the memory for a page's tags later than arm64 does. Until then the design's PTE
                // "waits": it is PROT_NONE. Make the specification's PTE wait too.
                if (entry != null
                        && chosen != null
                        && chosen.waits()
                        && !design.hasStorage(chosen.page())
                        && entry.exposesTags()) {
                    out = out.withPte(mm, va, entry.waiting());
                }
            }
        }
        return out;
    }

    /** The page with the tags and tag flags that a design has chosen. */
    public static Page withTagsOf(Page chosen, Page page) {
        return chosen.tagged() ? page.withTags(chosen.tags()) : page.withoutTags(chosen.tagState());
    }

    /** The design's state without the tags and tag flags of free frames. A design may reset these at allocation. */
    public static Machine withoutFreeTags(Machine design) {
        Machine out = design;
        for (Pfn pfn : design.bounds().pfns()) {
            if (design.free(pfn) && design.page(pfn).tagState() != TagState.UNTAGGED) {
                out = out.withPage(pfn, design.page(pfn).withoutTags(TagState.UNTAGGED));
            }
        }
        return out;
    }

    /**
     * Whether it is acceptable that this operation never runs under a design. For example, KSM does not merge tagged
     * pages, so it never merges under a design that tags every page.
     */
    public static boolean mayNeverRun(String operation) {
        return Set.of("mprotect.clear-tags", "tag-init", "ksm.merge", "ksm.merge-zero", "zero-page.remap")
                .contains(operation);
    }

    // ---- properties that describe the mechanism

    /**
     * Whether a design is allowed to violate a property, because the violation only shows that it works unlike arm64.
     *
     * @param property the name of what is violated
     * @param after the design's state after the step
     * @param counters the design's counters after the step
     * @param events the step's hardware events
     */
    public static boolean permits(String property, Machine after, Accounting counters, List<HardwareEvent> events) {
        return switch (property) {
            case "ClearingPrecedesFlag", "TagStateIsWellFormed" -> true; // these describe only arm64's bookkeeping
            case "FlagAfterTags" -> !writesTagsAfterFlag(events);
            // Allowed if the only tags that seem lost belong to pages in transit.
            case "NoLostTags" -> holds(property, withoutPagesInTransit(after), counters);
            default -> false;
        };
    }

    /**
     * Whether the step sets {@code PG_mte_tagged} on a page and then writes its tags. Setting the flag without any
     * write is allowed, since a design may have written the tags in an earlier step.
     */
    private static boolean writesTagsAfterFlag(List<HardwareEvent> events) {
        return events.stream()
                .anyMatch(event -> event instanceof HardwareEvent.FlagSet flag
                        && events.indexOf(new HardwareEvent.TagsWritten(flag.page())) > events.indexOf(flag));
    }

    /** Whether the invariant of this name holds in the state. */
    private static boolean holds(String name, Machine m, Accounting counters) {
        Checks checks = new Checks();
        Invariants.ALL.stream()
                .filter(invariant -> invariant.name().equals(name))
                .forEach(invariant -> invariant.judge(m, counters, checks));
        return checks.broken().isEmpty();
    }

    /**
     * Leaves out the pages that are in the swap cache, being swapped in, or migrating. A design may keep their tags
     * anywhere, so these are checked only once the page is mapped again, or exists only on the swap device.
     */
    private static Machine withoutPagesInTransit(Machine m) {
        Machine out = m;
        for (MmId mm : m.mms().keys()) {
            if (m.mm(mm).call() instanceof Call.Installing) { // a swap fault that is about to map its page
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

    /** Whether the slot's page is in the swap cache, or a swap-in that bypasses the cache is reading it. */
    private static boolean inTransit(Machine m, SlotId slot) {
        return m.cachedAt(slot) != null || m.claimed(slot); // claimed is the second case
    }
}
