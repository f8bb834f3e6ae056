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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The abstraction function: reads the implementation's state through a {@link KernelView}, and builds the
 * specification's {@link Machine} that it stands for. The two sides can then be compared with {@code equals}.
 *
 * <p>Helper classes read most parts, and this class puts them together. Building a {@code Machine} is slow, so callers
 * first try {@link #matchesExactly}, which builds none.
 *
 * <p>The methods take the specification's state as {@code spec}. They copy its <em>ghost state</em>, the record of what
 * user space has last stored, because the implementation has no such record.
 *
 * <p>Some differences between the two sides cannot be seen by any program. The helpers hide them, by reporting zero or
 * the value from {@code spec}. These <em>tolerances</em> concern:
 *
 * <ul>
 *   <li>the data of free frames, and the tags of pages without {@code PG_mte_tagged} ({@code PageAbstraction});
 *   <li>the moment at which a page from swap gets its tags back ({@code TagRestoreTolerance});
 *   <li>the content of swap slots that no swap-in would read ({@code SwapAbstraction});
 *   <li>the young and dirty bits of neighbouring PTEs that share a TLB entry ({@code ContpteTolerance}).
 * </ul>
 */
public final class Abstraction {
    private final Bounds bounds;
    private final KernelView view;

    private final PageAbstraction frames;
    private final MmAbstraction addressSpaces;
    private final SwapAbstraction swap;
    private final CounterAbstraction counters;
    private final HiddenStateAbstraction hiddenStateReader;

    public Abstraction(KernelView view, Bounds bounds) {
        this.bounds = bounds;
        this.view = view;
        // A scratch buffer for the tags of one page, which the helpers share.
        byte[] tags = new byte[bounds.granules()];
        this.frames = new PageAbstraction(view, bounds, tags);
        this.addressSpaces = new MmAbstraction(view);
        this.swap = new SwapAbstraction(view, bounds, tags);
        this.counters = new CounterAbstraction(view, bounds);
        this.hiddenStateReader = new HiddenStateAbstraction(view, bounds, tags);
    }

    /** The implementation's state, with all tolerances applied and with the specification's ghost state. */
    public Machine machine(Machine spec) {
        return buildMachine(spec, id -> frames.pageWithTolerances(id, spec));
    }

    /** Like {@link #machine(Machine)}, but does not hide that a page from swap has got its tags early or late. */
    public Machine machineWithActualTags(Machine spec) {
        return buildMachine(spec, id -> frames.actualPage(id.index()));
    }

    /** Builds the implementation's state, and takes the content of each frame from {@code pages}. */
    private Machine buildMachine(Machine spec, Function<Pfn, Page> pages) {
        // The swap slots in which the implementation differs. All other slots are taken from the specification.
        Map<SlotId, ReportedMachine.Slot> differing = swap.differingSlots(spec);
        // IdMap.of() calls its function for each id, and leaves out the ids for which the function returns null.
        Bounds sizes = spec.bounds();
        return new Machine(
                sizes,
                /* mms= */ IdMap.of(
                        sizes.mmIds(), id -> view.alive(id.index()) ? addressSpaces.addressSpace(id, spec) : null),
                new SharedFile(
                        IdMap.of(sizes.offsetIds(), id -> fileEntry(id.index())),
                        spec.file().ghost()),
                /* folios= */ IdMap.of(sizes.pfns(), id -> frames.folioAt(id.index())),
                /* pages= */ IdMap.of(sizes.pfns(), pages::apply),
                SlotOverlay.slots(bounds, spec, differing),
                SlotOverlay.tagStore(bounds, spec, differing),
                /* devices= */ IdMap.of(sizes.deviceIds(), id -> view.deviceState(id.index())));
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

    /** The implementation's reference counts, and the tags that it has saved at swap-out and then leaked. */
    public Accounting accounting(Machine spec) {
        return counters.accounting(spec);
    }

    /**
     * Describes each set of saved tags that the implementation keeps although nothing needs it. The list also has
     * each block of tag storage that it has failed to release.
     */
    public List<String> leakedTags() {
        return counters.leakedTags();
    }

    /** The specification's state, in which each allocated page has the implementation's tags and tag flags. */
    public Machine specWithActualTags(Machine spec) {
        return frames.specWithActualTags(spec);
    }

    /**
     * Reads what the tolerances hide: the tag memory of every frame, even an untagged one, and the data and saved tags
     * of every swap slot, even an unused one. The result is a reused buffer, which is valid until the next call.
     */
    public HiddenState hiddenState() {
        return hiddenStateReader.read();
    }

    /**
     * Returns the specification's state with the extra dirty bits of the implementation. Where PTEs share a TLB
     * entry, a write to one page can make the others dirty too. The specification must adopt these bits, since later
     * steps read them.
     */
    public Machine withSpreadDirtyBits(Machine spec) {
        return ContpteTolerance.withSpreadDirtyBits(view, bounds, spec);
    }

    // ---- the fast comparison, which builds no Machine

    /**
     * Whether the two states agree, tested without building a {@code Machine}. This applies all tolerances except that
     * for early or late tags. So if the result is false, the caller must compare {@link #machine} and
     * {@link #accounting}.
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
                && agreesOnSwap(spec)
                && counters.agreesOnCounts(expectedCounts);
    }

    /**
     * A cheaper comparison, only of the memory that is reserved on demand to hold tags. That memory is divided into
     * blocks. This method compares which pages have a reservation, and how many pages use each block.
     *
     * <p>{@link #leakedTags} is checked too, because a misused block may look right again by the next full comparison.
     */
    public boolean matchesTagStorage(Machine spec, ReferenceCounts expectedCounts) {
        for (Pfn id : spec.bounds().pfns()) {
            if (spec.page(id).reserved() != view.hasReservedTagStorage(id.index())) {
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
    private boolean agreesOnSwap(Machine spec) {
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
