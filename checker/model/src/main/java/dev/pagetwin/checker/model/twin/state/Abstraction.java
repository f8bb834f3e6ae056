package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The abstraction function: reads the implementation's state through a {@link KernelView}, and builds the
 * specification's {@link Machine} that it stands for. The two sides can then be compared with {@code equals}.
 *
 * <p>The parts of this class are {@code MmAbstraction}, {@code PageAbstraction}, {@code SwapAbstraction} and {@code
 * CounterAbstraction}. Building a {@code Machine} is slow, so callers first try {@link #matchesExactly}, which builds
 * none.
 *
 * <p>The methods take the specification's state as {@code spec}. They copy its <em>ghost state</em>, the record of what
 * user space has last stored, because the implementation has no such record.
 *
 * <p>Some differences between the two sides cannot be seen by any program, and are tolerated. This class hides them: it
 * reports zero, or the value from {@code spec}. The list of these <em>tolerances</em> follows. In it, <em>saved
 * tags</em> are the copy of a page's tags that is kept while the page is in swap.
 *
 * <ul>
 *   <li>The tags of a page without PG_mte_tagged read as zero, because no PTE exposes them.
 *   <li>The data of a free frame or an unused swap slot reads as zero, because the next owner overwrites it.
 *   <li>While a slot's page is in the swap cache, the slot's data reads as zero, because the page holds the data. If
 *       that page is tagged, the slot also needs no saved tags.
 *   <li>A page that was read from swap may get its tags earlier or later than in the specification. It must have them
 *       when the fault sets its PTE.
 *   <li>The content of a slot with swap count 0 is taken from the specification. Such a slot may or may not have saved
 *       tags, and so may a slot in the swap slot cache. The tags must be gone once the slot is free.
 *   <li>With contpte, hardware records a write for a whole block of PTEs. So a PTE may be dirty because another PTE of
 *       the same folio and mm is dirty. {@link #withSpreadDirtyBits} copies that bit into the specification.
 *   <li>With contpte, hardware also records an access for the whole block. Where that could have happened, the
 *       specification leaves the access flag unknown, and the PTE may be young or old.
 * </ul>
 */
public final class Abstraction {
    /** Stands for the process and the address in a query about a swap slot that concerns no particular PTE. */
    private static final int UNSPECIFIED = -1;

    private final Bounds bounds;
    private final KernelView view;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tags;

    private final PageAbstraction frames;
    private final MmAbstraction addressSpaces;
    private final SwapAbstraction swap;
    private final CounterAbstraction counters;

    /** The object that {@link #hiddenState} fills and returns each time. */
    private @MonotonicNonNull HiddenState lastHiddenState;

    public Abstraction(KernelView view, Bounds bounds) {
        this.bounds = bounds;
        this.view = view;
        this.tags = new byte[bounds.granules()];
        this.frames = new PageAbstraction(view, bounds, tags);
        this.addressSpaces = new MmAbstraction(view, bounds);
        this.swap = new SwapAbstraction(view, bounds, tags);
        this.counters = new CounterAbstraction(view, bounds);
    }

    /** The implementation's state, with all tolerances applied and with the specification's ghost state. */
    public Machine machine(Machine spec) {
        return machine(spec, id -> frames.pageWithTolerances(id, spec));
    }

    /**
     * Like {@link #machine(Machine)}, but each page has the tags that it really has. The tolerances for tags that are
     * restored early or late do not apply.
     */
    public Machine machineWithActualTags(Machine spec) {
        return machine(spec, id -> frames.actualPage(id.index()));
    }

    /** Builds the implementation's state, and takes the content of each frame from {@code pages}. */
    private Machine machine(Machine spec, Function<Pfn, Page> pages) {
        // The swap slots in which the implementation differs. All other slots are taken from the specification.
        Map<SlotId, ReportedMachine.Slot> differing = swap.differingSlots(spec);
        // IdMap.of() calls its function for each id, and leaves out the ids for which the function returns null.
        Bounds ids = spec.bounds();
        return new Machine(
                ids,
                /* mms= */ IdMap.of(ids.mmIds(), id -> view.alive(id.index()) ? addressSpaces.mm(id, spec) : null),
                new SharedFile(
                        IdMap.of(ids.offsetIds(), id -> fileEntry(id.index())),
                        spec.file().ghost()),
                /* folios= */ IdMap.of(ids.pfns(), id -> frames.folioAt(id.index())),
                /* pages= */ IdMap.of(ids.pfns(), pages::apply),
                swap.slots(spec, differing),
                swap.tagStore(spec, differing),
                /* devices= */ IdMap.of(ids.deviceIds(), id -> view.deviceState(id.index())));
    }

    /** The page or swap slot at an offset of the implementation's shmem file; null for a hole. */
    private @Nullable FileEntry fileEntry(int offset) {
        int slot = view.fileSlot(offset);
        Pfn page = PageAbstraction.pfnOrNull(view.filePage(offset));
        if (page != null) {
            return new FileEntry.Resident(page);
        }
        return slot < 0 ? null : new FileEntry.Swapped(SlotId.of(slot));
    }

    /** The implementation's reference counts, and the saved tags that have leaked. */
    public Accounting accounting(Machine spec) {
        return counters.accounting(spec);
    }

    /** Describes each set of saved tags that the implementation keeps although nothing needs it. */
    public List<String> leakedTags() {
        return counters.leakedTags();
    }

    /** The specification's state, in which each allocated page has the implementation's tags and tag flags. */
    public Machine withActualTags(Machine spec) {
        return frames.withActualTags(spec);
    }

    /**
     * Reads what the tolerances hide: the tag memory of every frame, even an untagged one, and the data and saved tags
     * of every swap slot, even an unused one. Each call overwrites and returns the same object.
     */
    public HiddenState hiddenState() {
        if (lastHiddenState == null) {
            lastHiddenState = new HiddenState(bounds.pages(), bounds.slots(), bounds.granules());
        }
        HiddenState hiddenState = lastHiddenState;
        for (int pfn = 0; pfn < bounds.pages(); pfn++) {
            for (int granule = 0; granule < tags.length; granule++) {
                hiddenState.setTag(pfn, granule, view.tagMemory(pfn, granule));
            }
        }
        for (int slot = 0; slot < bounds.slots(); slot++) {
            Arrays.fill(tags, (byte) 0);
            // view.expectedTags() copies the tags that a swap-in would restore into "tags".
            boolean hasSavedTags = view.expectedTags(/* mm= */ UNSPECIFIED, /* va= */ UNSPECIFIED, slot, tags);
            hiddenState.setSlot(slot, hasSavedTags, tags, view.slotData(slot));
        }
        return hiddenState;
    }

    /**
     * Returns the specification's state with the extra dirty bits of the implementation. With contpte, a write to one
     * page can make other PTEs of the folio dirty. The specification must adopt these bits, since later steps read
     * them.
     */
    public Machine withSpreadDirtyBits(Machine spec) {
        return addressSpaces.withSpreadDirtyBits(spec);
    }

    // ---- the fast comparison, which builds no Machine

    /**
     * Whether the two states are equal, tested without building a {@code Machine}. If the result is false, they may
     * still differ only in a tolerated way, so the caller must then compare {@link #machine} and {@link #accounting}.
     *
     * @param expectedCounts the counters that follow from the specification's state
     */
    public boolean matchesExactly(Machine spec, ReferenceCounts expectedCounts) {
        for (MmId id : spec.bounds().mmIds()) {
            if (!addressSpaces.agreesOnMm(id, spec)) {
                return false;
            }
        }
        return frames.agreesOnFrames(spec)
                && agreesOnFile(spec)
                && agreesOnSlots(spec)
                && counters.agreesOnCounts(expectedCounts);
    }

    /**
     * A cheaper comparison, of dynamic tag storage only. That storage consists of blocks of frames, each of which holds
     * either the tags of other pages or ordinary data.
     *
     * <p>A block that wrongly holds both at once is listed in {@link #leakedTags}. This method checks that list too,
     * because the error may have vanished by the next full comparison.
     */
    public boolean matchesTagStorage(Machine spec, ReferenceCounts expectedCounts) {
        for (Pfn id : spec.bounds().pfns()) {
            // reserved() says whether the page has tag storage.
            if (spec.page(id).reserved() != view.reserved(id.index())) {
                return false;
            }
        }
        return counters.agreesOnBlocks(expectedCounts) && leakedTags().isEmpty();
    }

    private boolean agreesOnFile(Machine spec) {
        for (Offset offset : spec.bounds().offsetIds()) {
            if (!Objects.equals(fileEntry(offset.index()), spec.file().entries().get(offset))) {
                return false;
            }
        }
        return true;
    }

    /** Compares the swap slots and the swap devices, and checks that no saved tags have leaked. */
    private boolean agreesOnSlots(Machine spec) {
        if (!swap.differingSlots(spec).isEmpty()) {
            return false;
        }
        for (SwapDeviceId id : spec.bounds().deviceIds()) {
            if (spec.devices().at(id) != view.deviceState(id.index())) {
                return false;
            }
        }
        return leakedTags().isEmpty();
    }
}
