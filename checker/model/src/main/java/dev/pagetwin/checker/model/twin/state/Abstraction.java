package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * The abstraction function: reads the implementation's state through a {@link KernelView}, and builds the
 * specification's {@link Machine} that it stands for. The two sides can then be compared with {@code equals}.
 *
 * <p>The <i>specification</i> is an abstract model of Linux's memory management, and the <i>implementation</i> is a
 * small kernel that the checker runs side by side with it. <i>Saved tags</i> are the copy of a page's memory tags that
 * is kept while the page is in swap. A <i>design</i> is the scheme for managing tags that is under test. Two kinds of
 * block occur. A <i>contpte block</i> is a group of PTEs that share one TLB entry on arm64. With <i>dynamic tag
 * storage</i>, a <i>storage block</i> is a group of frames that holds either the tags of other pages or ordinary data.
 *
 * <p>Some differences cannot be seen by any program. To tolerate such a difference, this class copies the value from
 * the specification's state, which the methods take as {@code spec}. The complete list of tolerances:
 *
 * <ul>
 *   <li>The tags of a page without PG_mte_tagged read as zero: no PTE exposes them.
 *   <li>The data of a free frame, an unused swap slot, or a slot whose page is in the swap cache reads as zero: the
 *       next owner overwrites it, or the cached page holds it.
 *   <li>Saved tags are optional while a tagged page is in the swap cache: the page holds the tags.
 *   <li>A page that was read from swap but is not mapped yet may get its tags earlier than in the specification. See
 *       {@link #mayHaveTagsEarly}.
 *   <li>A page that was read from swap may also get its tags later, up to the moment when the fault sets its PTE.
 *   <li>The content of a slot with swap count 0 is taken from the specification. Saved tags are optional there
 *       and in the swap slot cache, but must be gone once the slot is free.
 *   <li>With contpte, a PTE may be dirty because another PTE of the same folio and mm is dirty: hardware records a
 *       write for the whole block. {@link #adopted} copies that bit into the specification.
 *   <li>A PTE may be young or old where the specification leaves the access flag unknown: hardware may have recorded
 *       an access to another page of the same contpte block.
 *   <li>Ghost state, the record of what user space last stored, exists only in the specification and is copied.
 * </ul>
 *
 * <p>The class also decodes return codes and raw PTEs, for {@link EventLog} and for reports.
 *
 * <p>Building a {@code Machine} is slow, so {@link #matchesExactly} first compares the two sides in place.
 * {@code MmAbstraction} and {@code SwapAbstraction} are the parts of this class for address spaces and for swap.
 */
public final class Abstraction {
    /** One shared result for each {@link Rejection}, by ordinal. */
    private static final Result.Rejected[] REJECTED =
            Arrays.stream(Rejection.values()).map(Result.Rejected::new).toArray(Result.Rejected[]::new);

    private final Bounds bounds;
    private final KernelView view;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tags;

    /** A scratch buffer for the tags of one page, with two tags in each byte. */
    private final byte[] packedTags;

    /** Compares {@link #packedTags} with the specification's tags. */
    private final EqualTags equalTags;

    private final MmAbstraction addressSpaces;
    private final SwapAbstraction swap;

    /** The object that {@link #hiddenState} fills and returns each time. */
    private @MonotonicNonNull HiddenState lastHiddenState;

    public Abstraction(KernelView view, Bounds bounds) {
        this.bounds = bounds;
        this.view = view;
        this.tags = new byte[bounds.granules()];
        this.packedTags = new byte[view.geometry().tagBytes()];
        this.equalTags = new EqualTags(bounds.pages(), bounds.granules());
        this.addressSpaces = new MmAbstraction(view, bounds);
        this.swap = new SwapAbstraction(view, bounds, tags);
    }

    /**
     * Decodes the implementation's return code.
     *
     * @throws IllegalArgumentException if the number is not a valid {@link ResultCode}
     */
    public static Result result(long resultCode) {
        if (ResultCode.isRejected(resultCode)) {
            return REJECTED[ResultCode.rejection(resultCode).ordinal()];
        }
        if (ResultCode.isFailed(resultCode)) {
            return new Result.Failed(ResultCode.errno(resultCode));
        }
        if (ResultCode.isValue(resultCode)) {
            return new Result.Value(ResultCode.value(resultCode));
        }
        if (resultCode != ResultCode.OK) {
            throw new IllegalArgumentException("the step has returned " + resultCode + ", which is no ResultCode");
        }
        return Result.OK;
    }

    /**
     * Decodes a raw PTE as the MMU would; null if it is invalid. A PTE whose young bit is clear counts as valid,
     * because the TLB may have cached the translation before that bit was cleared.
     */
    public static HardwareEvent.@Nullable Translation translation(Bounds bounds, long word) {
        return PteCodec.isValid(word) ? validTranslation(bounds, word) : null;
    }

    /** Decodes a raw PTE that is known to be valid. */
    static HardwareEvent.Translation validTranslation(Bounds bounds, long word) {
        return new HardwareEvent.Translation(
                PteCodec.isZero(word) ? zeroPage(bounds) : Pfn.of(PteCodec.pfn(word)),
                PteCodec.isCont(word),
                // "writable" is whether software allows writes, and "writes" is whether hardware allows them. The two
                // differ for a writable PTE that is still clean.
                /* writable= */ PteCodec.prot(word) == Prot.RW,
                /* writes= */ PteCodec.permits(word),
                PteCodec.isTagged(word),
                PteCodec.isDirty(word),
                PteCodec.isYoung(word));
    }

    /** The PFN that stands for the shared zero page. That page is not one of the frames, so it gets the next number. */
    private static Pfn zeroPage(Bounds bounds) {
        return new Pfn(bounds.pages());
    }

    /** The current state of the contpte block around a PTE that the step has written; null if the mm is gone. */
    HardwareEvent.@Nullable BlockAfterStep block(HardwareEvent.PteWritten written) {
        int size = bounds.contPtes();
        int mm = written.mm().index();
        if (!view.alive(mm)) {
            return null;
        }
        // Round down to the start of the block.
        int first = written.va().index() / size * size;
        List<HardwareEvent.@Nullable Translation> entries = new ArrayList<>();
        Set<Pfn> folios = new HashSet<>();
        for (int va = first; va < first + size; va++) {
            HardwareEvent.Translation translation = va < bounds.vas() ? translation(bounds, view.rawPte(mm, va)) : null;
            entries.add(translation);
            if (translation != null) {
                Pfn page = translation.page();
                // A folio is named by its head page. The zero page has no folio, and stands for itself.
                folios.add(page.equals(zeroPage(bounds)) ? page : Pfn.of(view.head(page.index())));
            }
        }
        return new HardwareEvent.BlockAfterStep(
                written.mm(), Va.of(first), Collections.unmodifiableList(entries), folios);
    }

    /**
     * Appends to {@code key} everything that {@link #block} reads for the PTE at the virtual page {@code written}.
     * Equal keys thus mean equal blocks, which lets the caller cache what it has concluded about a block.
     */
    void appendBlock(int mm, int written, LongArrayList key) {
        key.add(view.alive(mm) ? 1 : 0);
        // Round down to the start of the block, whose size is a power of two.
        int first = written & ~(bounds.contPtes() - 1);
        int end = Math.min(first + bounds.contPtes(), bounds.vas());
        for (int va = first; view.alive(mm) && va < end; va++) {
            long pte = view.rawPte(mm, va);
            key.add(pte);
            if (PteCodec.isValid(pte) && !PteCodec.isZero(pte)) {
                key.add(view.head(PteCodec.pfn(pte)));
            }
        }
    }

    /** The PTE as hardware sees it. */
    long rawPte(MmId mm, Va va) {
        return view.rawPte(mm.index(), va.index());
    }

    /** Whether the implementation uses contpte. To <i>fold</i> PTEs is to join them into a contpte block. */
    boolean folds() {
        return view.folds();
    }

    /** Whether the return code is this rejection. */
    public static boolean isRejected(long resultCode, Rejection reason) {
        return ResultCode.isRejected(resultCode) && ResultCode.rejection(resultCode) == reason;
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
            // expectedTags() copies the saved tags of the slot into "tags". The -1 means that no particular PTE is
            // meant.
            boolean hasSavedTags = view.expectedTags(/* mm= */ -1, /* va= */ -1, slot, tags);
            hiddenState.setSlot(slot, hasSavedTags, tags, view.slotData(slot));
        }
        return hiddenState;
    }

    /** The implementation's state, with all tolerances applied and with the specification's ghost state. */
    public Machine machine(Machine spec) {
        return machine(spec, id -> pageWithTolerances(id, spec));
    }

    /**
     * Like {@link #machine(Machine)}, but each page has the tags that it really has. The tolerances for tags that are
     * restored early or late do not apply.
     */
    public Machine machineWithActualTags(Machine spec) {
        return machine(spec, id -> actualPage(id.index()));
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
                /* folios= */ IdMap.of(ids.pfns(), id -> isHead(id.index()) ? folio(id.index()) : null),
                /* pages= */ IdMap.of(ids.pfns(), pages::apply),
                swap.slots(spec, differing),
                swap.tagStore(spec, differing),
                /* devices= */ IdMap.of(ids.deviceIds(), id -> view.deviceState(id.index())));
    }

    /**
     * The implementation's counters: the refcount and the mapcount of each page, the swap count of each slot, and for
     * each storage block the number of pages with tags in it. Also lists the saved tags that have leaked.
     */
    public Accounting accounting(Machine spec) {
        List<String> leakedTags = leakedTags();
        boolean hasDynamicTagStorage = spec.managed();
        List<Pfn> framesWithDynamicStorage =
                hasDynamicTagStorage ? spec.bounds().pfns() : List.of();
        return new Accounting(
                IdMap.of(spec.bounds().pfns(), id -> view.refcount(id.index())),
                IdMap.of(spec.bounds().pfns(), id -> view.mapcount(id.index())),
                IdMap.of(spec.bounds().slotIds(), id -> view.users(id.index())),
                IdMap.of(
                        framesWithDynamicStorage,
                        id -> beginsStorageBlock(id.index()) ? view.blockUsers(id.index()) : null),
                List.copyOf(leakedTags));
    }

    /** Describes each set of saved tags that the design keeps although nothing needs it. */
    public List<String> leakedTags() {
        List<String> leakedTags = new ArrayList<>();
        view.leakedTags(leakedTags::add);
        return leakedTags;
    }

    /**
     * Returns the specification's state with the extra dirty bits of the implementation. With contpte, a write to one
     * page can make other PTEs of the folio dirty. The specification must adopt these bits, since later steps read
     * them.
     */
    public Machine adopted(Machine spec) {
        return addressSpaces.adopted(spec);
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
        for (Pfn id : spec.bounds().pfns()) {
            if (!agreesOnFrame(id, spec)) {
                return false;
            }
        }
        return agreesOnFile(spec) && agreesOnSlots(spec) && agreesOnCounts(expectedCounts);
    }

    /**
     * A cheaper comparison, of dynamic tag storage only. It also looks for leaks, because the implementation reports a
     * storage block that holds data and tags at once as a leak. That condition may have passed before the next full
     * comparison.
     */
    public boolean matchesTagStorage(Machine spec, ReferenceCounts expectedCounts) {
        for (Pfn id : spec.bounds().pfns()) {
            // reserved() says whether the page has tag storage.
            if (spec.page(id).reserved() != view.reserved(id.index())) {
                return false;
            }
        }
        return agreesOnBlocks(expectedCounts) && leakedTags().isEmpty();
    }

    /**
     * Returns the specification's state, except that each allocated page has its tags and tag flags from the
     * implementation.
     */
    public Machine withActualTags(Machine spec) {
        Machine updated = spec;
        for (Pfn head : spec.folios().keys()) {
            int pages = spec.folios().at(head).pages();
            for (int i = 0; i < pages; i++) {
                Pfn id = head.plus(i);
                if (!agreesOnFrame(id, spec)) {
                    updated = updated.withPage(id, Refinement.withTagsOf(actualPage(id.index()), spec.page(id)));
                }
            }
        }
        return updated;
    }

    private boolean agreesOnFile(Machine spec) {
        for (Offset offset : spec.bounds().offsetIds()) {
            if (!Objects.equals(fileEntry(offset.index()), spec.file().entries().get(offset))) {
                return false;
            }
        }
        return true;
    }

    /** Compares the page's content exactly, and its folio if it is a head page. */
    private boolean agreesOnFrame(Pfn id, Machine spec) {
        int pfn = id.index();
        Folio folio = isHead(pfn) ? folio(pfn) : null;
        if (!Objects.equals(folio, spec.folios().get(id))) {
            return false;
        }
        Page specified = spec.page(id);
        TagState state = view.tagState(pfn);
        boolean matches = specified.data() == (view.free(pfn) ? 0 : view.data(pfn))
                && specified.tagState() == state
                && specified.exclusive() == view.anonExclusive(pfn)
                && specified.reserved() == view.reserved(pfn);
        if (!matches) {
            return false;
        }
        if (state != TagState.TAGGED) {
            // The tags of an untagged page read as zero.
            return specified.tags().isZero();
        }
        view.packedTags(pfn, packedTags);
        return equalTags.areEqual(pfn, specified.tags(), packedTags);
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

    /** Whether the implementation's counters have the expected values. */
    private boolean agreesOnCounts(ReferenceCounts expectedCounts) {
        for (int pfn = 0; pfn < bounds.pages(); pfn++) {
            if (expectedCounts.references(pfn) != view.refcount(pfn)
                    || expectedCounts.mappings(pfn) != view.mapcount(pfn)) {
                return false;
            }
        }
        for (int slot = 0; slot < bounds.slots(); slot++) {
            // The users of a slot are the swap entries that refer to it.
            if (expectedCounts.users(slot) != view.users(slot)) {
                return false;
            }
        }
        return agreesOnBlocks(expectedCounts);
    }

    /** Whether the blocks of dynamic tag storage begin at the expected frames, and have the expected user counts. */
    private boolean agreesOnBlocks(ReferenceCounts expectedCounts) {
        // managed() lists all frames if the machine has dynamic tag storage, and otherwise no frame.
        for (Pfn page : expectedCounts.managed()) {
            boolean isBlockStart = expectedCounts.beginsBlock(page);
            int frame = page.index();
            if (isBlockStart != beginsStorageBlock(frame)) {
                return false;
            }
            if (isBlockStart && expectedCounts.storageUsers(frame) != view.blockUsers(frame)) {
                return false;
            }
        }
        return true;
    }

    // ---- pages and folios

    /** The implementation uses a negative number for "no page". */
    static @Nullable Pfn pfnOrNull(int pfn) {
        return pfn < 0 ? null : Pfn.of(pfn);
    }

    /** Whether a frame is the first of a block of dynamic tag storage, in the implementation. */
    private boolean beginsStorageBlock(int pfn) {
        return view.blockAround(pfn) == pfn;
    }

    private boolean isHead(int pfn) {
        return !view.free(pfn) && view.head(pfn) == pfn;
    }

    /** The implementation's folio with this head page. */
    private Folio folio(int pfn) {
        int slot = view.folioSlot(pfn);
        Pfn migrationTarget = pfnOrNull(view.migrationTo(pfn));
        return new Folio(
                view.order(pfn),
                view.lock(pfn),
                migrationTarget == null
                        ? null
                        : new Destination(migrationTarget, view.moved(pfn), view.awaitsCopy(pfn)),
                view.dirty(pfn),
                view.writeback(pfn),
                slot < 0 ? null : SlotId.of(slot),
                view.lazyFree(pfn),
                view.ksm(pfn));
    }

    /**
     * The content of a page. The implementation may restore tags earlier or later than the specification, while no
     * program can see them. The page is then returned with the specification's tags.
     */
    private Page pageWithTolerances(Pfn id, Machine spec) {
        int pfn = id.index();
        Page page = actualPage(pfn);
        Page specified = spec.page(id);
        boolean hasExtraTags = page.tagged() && !specified.tagged();
        boolean hasTagsEarly = hasExtraTags && isAllocatedButUnmapped(id, spec) && mayHaveTagsEarly(id, page, spec);
        // "Installs" means that a swap fault is about to set the PTE for the page.
        boolean getsTagsLate = !page.tagged() && specified.tagged() && spec.installs(id);
        return hasTagsEarly || getsTagsLate ? specified.withData(page.data()) : page;
    }

    private boolean isAllocatedButUnmapped(Pfn id, Machine spec) {
        return view.mapcount(id.index()) == 0 && !spec.free(id);
    }

    /**
     * Whether an unmapped page may have tags that the specification has not restored yet. There are two cases:
     *
     * <ul>
     *   <li>The page is in the swap cache, and its tags are the saved tags of its slot.
     *   <li>A swap fault holds the page, but the page has since left the swap cache. The fault will drop the page
     *       without mapping it, so its tags do not matter.
     * </ul>
     */
    private boolean mayHaveTagsEarly(Pfn id, Page page, Machine spec) {
        SlotId slot = spec.slotOf(swapCacheHolder(id, spec));
        if (slot == null) {
            // A fault that bypasses the swap cache never had its page there, and will map it. So it does not count.
            return spec.mms()
                    .any(mm -> mm.call() instanceof Call.SwappingIn swapIn
                            && !swapIn.bypass()
                            && Objects.equals(id, swapIn.page()));
        }
        return page.tags().equals(spec.tagStore().saved().get(slot));
    }

    /**
     * Returns the page that is in the swap cache on behalf of this page. That is the page itself, unless it takes part
     * in a migration. The source of a migration stays in the swap cache until the migration is <i>committed</i>, when
     * the destination replaces it.
     */
    private static Pfn swapCacheHolder(Pfn id, Machine spec) {
        if (spec.folio(id).moved()) {
            // The page is the source of a migration that is committed.
            return spec.migrationTarget(id);
        }
        // If the page is the destination of a migration that is not committed yet, the source still has the entry.
        Pfn head = spec.head(id);
        Pfn source = spec.folios()
                .first(folio -> folio.copyUncommitted() && folio.destination().equals(head));
        return source == null ? id : source.plus(id.index() - head.index());
    }

    /** The content of a page as it really is, except that a free page's data and an untagged page's tags read as 0. */
    private Page actualPage(int pfn) {
        int data = view.free(pfn) ? 0 : view.data(pfn);
        TagState state = view.tagState(pfn);
        boolean exclusive = view.anonExclusive(pfn);
        boolean reserved = view.reserved(pfn);
        if (state != TagState.TAGGED) {
            return new Page(data, Tags.zero(tags.length), state, exclusive, reserved);
        }
        // Fills "tags", and uses packedTags as scratch space.
        view.tags(pfn, packedTags, tags);
        return new Page(data, Tags.of(tags), TagState.TAGGED, exclusive, reserved);
    }

    /** The page or swap slot at an offset of the implementation's shmem file; null for a hole. */
    private @Nullable FileEntry fileEntry(int offset) {
        int slot = view.fileSlot(offset);
        Pfn page = pfnOrNull(view.filePage(offset));
        if (page != null) {
            return new FileEntry.Resident(page);
        }
        return slot < 0 ? null : new FileEntry.Swapped(SlotId.of(slot));
    }

    // ---- raw PTEs, for reports

    /** The raw values of all non-empty PTEs, keyed by mm and virtual page. */
    public Map<String, Long> words(Machine spec) {
        Map<String, Long> words = new LinkedHashMap<>();
        for (MmId mm : spec.bounds().mmIds()) {
            for (Va va : spec.bounds().vaIds()) {
                long word = view.alive(mm.index()) ? view.rawPte(mm.index(), va.index()) : PteCodec.NONE;
                if (word != PteCodec.NONE) {
                    words.put(mm + " " + va, word);
                }
            }
        }
        return words;
    }

    /** Whether the PTE has {@code PTE_CONT}. */
    public boolean isFolded(MmId mm, Va va) {
        return view.alive(mm.index()) && PteCodec.isCont(view.rawPte(mm.index(), va.index()));
    }
}
