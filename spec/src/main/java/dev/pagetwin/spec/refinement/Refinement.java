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
 * Decides whether a <em>design</em> differs from the specification only in allowed ways. A design is a user's own
 * mechanism for tags or contpte, whereas the specification describes arm64's. The checker takes each step in both, and
 * asks this class about any difference. A design is free to choose:
 *
 * <ol>
 *   <li>how often saving tags allocates, and whether its store of saved tags can be full ({@link #outcome});
 *   <li>when a page gets its tags, {@code PG_mte_tagged} and tag storage, and which tags to save ({@code adopt});
 *   <li>what free frames hold ({@link #withoutFreeTags});
 *   <li>where the tags of a page are while it is swapped or migrated, and which lock guards them ({@link #permits});
 *   <li>which PTEs of a contpte block get the dirty bit of a racing store ({@link SpreadDirtyBit}).
 * </ol>
 *
 * <p>After each step the specification copies these choices into its own state. It still knows what programs stored, so
 * its invariants catch a lost tag. Any other difference breaks a {@link DesignPromise}, a rule for all designs.
 */
public final class Refinement {
    private static final Result NO_MEMORY = new Result.Failed(Errno.ENOMEM);

    private Refinement() {}

    // ---- allocation

    /**
     * Takes the step in the specification, and lets the design decide whether saving tags fails. The design may always
     * succeed, even if the test has injected an allocation failure, since it may allocate less often. It may fail with
     * ENOMEM only for a reason: an allocation failure was injected, or another CPU holds the design's lock, or its
     * store may be full. The caller reports any difference that remains.
     */
    public static Outcome outcome(Op op, Machine before, Result designResult) {
        Outcome specified = op.apply(before);
        if (specified.result() instanceof Result.Rejected || specified.result().equals(designResult)) {
            return specified;
        }
        Op withoutRace = Raced.withoutRace(op); // a Raced wraps a step together with a concurrent event
        boolean hasInjectedObstacle =
                withoutRace instanceof SavesTags save && (save.tagalloc().injects() || Raced.hasLockRace(op));
        boolean isAllowed =
                !designResult.equals(NO_MEMORY) || hasInjectedObstacle || storeMayBeFull(withoutRace, before);
        return isAllowed ? withAllocationLike(op, designResult).step(before) : specified;
    }

    /** Returns the operation, changed so that its tag allocation fails exactly if the design has reported ENOMEM. */
    public static Op withAllocationLike(Op op, Result designResult) {
        if (op instanceof Raced raced) {
            return new Raced(withAllocationLike(raced.alone(), designResult), raced.race());
        }
        Op.Alloc failing = designResult.equals(NO_MEMORY) ? Op.Alloc.FAILS : Op.Alloc.OK;
        return op instanceof SavesTags save ? save.withTagalloc(failing) : op;
    }

    /** The promise to report as broken, given that the design's result differs from the specification's. */
    public static DesignPromise promiseBrokenByResult(Result designResult) {
        return designResult.equals(NO_MEMORY) ? DesignPromise.SAVES : DesignPromise.RESULTS;
    }

    /**
     * Whether the design's store may already hold other tags: tags saved for another slot, or for another swap entry of
     * this slot. Only then may the design refuse a save without an injected failure.
     */
    private static boolean storeMayBeFull(Op op, Machine m) {
        // Count the slot of the page itself, unless it is a shmem page, which gets its slot only in this step.
        int ownSlots = op instanceof Pageout.Writepage ? 0 : 1;
        if (m.slots().count(slot -> slot.state() != SlotState.FREE) > ownSlots) {
            return true;
        }
        // Only the page's own slot is in use. If it has a swap count, an earlier unmap may have saved tags for it.
        return op instanceof Reclaim.Unmap && m.bounds().slotIds().stream().anyMatch(slot -> m.users(slot) > 0);
    }

    // ---- initialising, saving and restoring

    /** The promise that the design's state breaks, or null if the state differs only by the allowed choices. */
    public static @Nullable DesignPromise promiseBrokenByState(Machine specified, Machine design) {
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
                Pte.Present designPte = design.alive(mm) ? design.mm(mm).present(va) : null;
                // A design may reserve the memory for a page's tags later than arm64 does. Until then the design's PTE
                // "waits": it is PROT_NONE. If the specification's PTE gives access to the tags, make it wait too.
                boolean designWaits = designPte != null && designPte.waits() && !design.hasStorage(designPte.page());
                if (designWaits && entry != null && entry.exposesTags()) {
                    out = out.withPte(mm, va, entry.waiting());
                }
            }
        }
        return out;
    }

    /** Returns {@code page} with the tags and tag flags of {@code chosen}, the same page in the design's state. */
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
     * Whether a search may pass although it never reaches this operation under a design. For example, KSM does not
     * merge tagged pages, so it never merges under a design that tags every page.
     */
    public static boolean mayNeverRun(String operation) {
        return Set.of("mprotect.clear-tags", "tag-init", "ksm.merge", "ksm.merge-zero", "zero-page.remap")
                .contains(operation);
    }

    // ---- properties that describe the mechanism

    /**
     * Whether a design is allowed to violate a property, because the violation only shows that it works unlike arm64.
     *
     * @param property the name of the violated invariant, or of the violated rule about the order of hardware events
     * @param after the design's state after the step
     * @param counters the design's counters after the step
     * @param events the step's hardware events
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

    /** Whether the invariant of this name holds in the state. */
    private static boolean holds(String name, Machine m, Accounting counters) {
        Checks checks = new Checks();
        Invariants.ALL.stream()
                .filter(invariant -> invariant.name().equals(name))
                .forEach(invariant -> invariant.judge(m, counters, checks));
        return checks.broken().isEmpty();
    }

    /**
     * The state without the pages that are in the swap cache, being swapped in, or migrating. A design may keep their
     * tags anywhere. The tags are checked later, once the page is mapped again or exists only on the swap device.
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
