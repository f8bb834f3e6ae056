package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.TagStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The abstraction function: builds the specification's {@link Machine} that the implementation's state stands for.
 *
 * <p>That is slow, so callers first try {@link #matchesExactly}.
 *
 * <p>The <em>ghost state</em>, the record of what user space has stored, is copied from {@code spec}, because the
 * implementation has none.
 *
 * <p>Differences that no program can see are hidden, by reporting zero or the value from {@code spec}. These
 * <em>tolerances</em> concern:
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

    private Machine buildMachine(Machine spec, Function<Pfn, Page> pages) {
        // The swap slots in which the implementation differs. All other slots are taken from the specification.
        Map<SlotId, ReportedMachine.Slot> differing = swap.differingSlots(spec);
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
                slotsWith(spec, differing),
                tagStoreWith(spec, differing),
                /* devices= */ IdMap.of(sizes.deviceIds(), id -> view.deviceState(id.index())));
    }

    /** The specification's slots, with those replaced that differ. If none does, returns its own object. */
    private IdMap<SlotId, Slot> slotsWith(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.slots();
        }
        return IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            return slot == null
                    ? spec.slot(id)
                    : new Slot(slot.state(), slot.content().data());
        });
    }

    /** Like {@link #slotsWith}, for the saved tags. */
    private TagStore tagStoreWith(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.tagStore();
        }
        return new TagStore(IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            if (slot == null) {
                return spec.tagStore().saved().get(id);
            }
            return slot.content().tagged() ? slot.content().tags() : null;
        }));
    }

    private @Nullable FileEntry fileEntry(int offset) {
        int slot = view.fileSlot(offset);
        Pfn page = PageAbstraction.pfnOrNull(view.filePage(offset));
        if (page != null) {
            return new FileEntry.Resident(page);
        }
        return slot < 0 ? null : new FileEntry.Swapped(SlotId.of(slot));
    }

    public Accounting accounting(Machine spec) {
        return counters.accounting(spec);
    }

    public List<String> leakedTags() {
        return counters.leakedTags();
    }

    /** The state of each object that only the implementation has, by name. */
    public Map<String, String> holdings() {
        Map<String, String> holdings = new LinkedHashMap<>();
        view.listHoldings(holdings::put);
        return holdings;
    }

    /** The specification's state, in which each allocated page has the implementation's tags and tag flags. */
    public Machine specWithActualTags(Machine spec) {
        return frames.specWithActualTags(spec);
    }

    /** Reads what the tolerances hide. The result is a reused buffer, which is valid until the next call. */
    public HiddenState hiddenState() {
        return hiddenStateReader.read();
    }

    public Map<SlotId, Integer> slotData(Machine m) {
        Map<SlotId, Integer> data = new HashMap<>();
        for (SlotId slot : m.bounds().slotIds()) {
            if (m.slot(slot).state() == SlotState.IN_USE) {
                data.put(slot, view.slotData(slot.index()));
            }
        }
        return data;
    }

    /** A design that keeps tags by address or by file offset finds them only through a swap entry. */
    public Map<SlotId, String> savedTagsAsText(Machine m) {
        SavedTags saved = new SavedTags(new HashMap<>(), new byte[m.bounds().granules()]);
        for (SlotId slot : m.bounds().slotIds()) {
            saved.ask(slot, out -> view.expectedTags(/* mm= */ -1, /* va= */ -1, slot.index(), out));
        }
        m.mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Swap entry && m.slot(entry.slot()).state() == SlotState.IN_USE) {
                        SlotId slot = entry.slot();
                        saved.ask(slot, out -> view.expectedTags(mm.index(), va.index(), slot.index(), out));
                    }
                }));
        for (Offset offset : m.bounds().offsetIds()) {
            SlotId slot = m.file().swapped(offset);
            if (slot != null && m.slot(slot).state() == SlotState.IN_USE) {
                saved.ask(slot, out -> view.expectedFileTags(offset.index(), slot.index(), out));
            }
        }
        return saved.bySlot();
    }

    /** The specification must adopt the dirty bits that have spread within a contpte block: later steps read them. */
    public Machine withSpreadDirtyBits(Machine spec) {
        return ContpteTolerance.withSpreadDirtyBits(view, bounds, spec);
    }

    // ---- the fast comparison, which builds no Machine

    /**
     * Builds no {@code Machine}, and does not tolerate early or late tags. So after false, the caller must compare
     * {@link #machine} and {@link #accounting}.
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
     * Compares only tag storage, and leaks, because a misused block may look right again by the next full comparison.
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

    /** Reads the {@code HiddenState}. */
    private static final class HiddenStateAbstraction {
        /** Stands for the process and the address in a query about a swap slot that concerns no particular PTE. */
        private static final int UNSPECIFIED = -1;

        private final Bounds bounds;
        private final KernelView view;

        /** A scratch buffer for the tags of one page, with one tag in each byte. */
        private final byte[] tags;

        private @MonotonicNonNull HiddenState lastHiddenState;

        HiddenStateAbstraction(KernelView view, Bounds bounds, byte[] tagBuffer) {
            this.bounds = bounds;
            this.view = view;
            this.tags = tagBuffer;
        }

        /** Each call overwrites and returns the same object. */
        HiddenState read() {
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
                boolean hasSavedTags = view.expectedTags(/* mm= */ UNSPECIFIED, /* va= */ UNSPECIFIED, slot, tags);
                hiddenState.setSlot(slot, hasSavedTags, tags, view.slotData(slot));
            }
            return hiddenState;
        }
    }

    /** Keeps the first tags that a query finds for each slot. */
    private record SavedTags(Map<SlotId, String> bySlot, byte[] buffer) {
        void ask(SlotId slot, Predicate<byte[]> query) {
            if (!bySlot.containsKey(slot) && query.test(buffer)) {
                bySlot.put(slot, RunLengths.ofTags(buffer));
            }
        }
    }
}
