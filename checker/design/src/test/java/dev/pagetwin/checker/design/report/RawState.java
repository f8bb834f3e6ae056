package dev.pagetwin.checker.design.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A kernel's state in the words of a report, read from its raw fields with none of the report's code. */
final class RawState {
    private static final Map<FolioLock, String> LOCKS = Map.of(
            FolioLock.NONE, "unlocked",
            FolioLock.RECLAIM, "locked",
            FolioLock.MIGRATION, "locked to migrate",
            FolioLock.DESTINATION, "locked as a destination",
            FolioLock.PAGEOUT, "locked to page out",
            FolioLock.COLLAPSE, "locked to collapse",
            FolioLock.OFFLINE, "offline");

    private final KernelView view;

    private final Bounds bounds;

    private final Map<String, List<String>> rows = new HashMap<>();

    private RawState(KernelView view, Bounds bounds) {
        this.view = view;
        this.bounds = bounds;
    }

    /** The attributes of each object, by its name. */
    static Map<String, List<String>> of(KernelView view, Implementation impl, Bounds bounds) {
        RawState state = new RawState(view, bounds);
        Machine calls = impl.readState(Machine.boot(bounds));
        for (MmId mm : bounds.mmIds()) {
            state.put(mm.symbol(), view.alive(mm.index()) ? "exists" : "does not exist");
            state.put(
                    mm + " call",
                    view.alive(mm.index()) ? ValueText.text(calls.mm(mm).call()) : "none");
            bounds.vaIds().forEach(va -> state.addAddress(mm, va.index()));
            state.addContpteBlocks(mm);
        }
        IntStream.range(0, bounds.pages()).forEach(state::addFrame);
        IntStream.range(0, bounds.slots()).forEach(state::addSlot);
        for (int offset = 0; offset < bounds.offsets(); offset++) {
            String swapped = view.fileSlot(offset) < 0 ? "hole" : "-> swap s" + view.fileSlot(offset);
            state.put("o" + offset, view.filePage(offset) < 0 ? swapped : "-> p" + view.filePage(offset));
        }
        for (SwapDeviceId device : bounds.deviceIds()) {
            String name = "swap device" + (bounds.devices() == 1 ? "" : " " + device);
            state.put(name, ValueText.text(view.deviceState(device.index())));
        }
        List<String> leaks = new ArrayList<>();
        view.leakedTags(leak -> leaks.add(withLetters(leak).replace("1 users", "1 user")));
        state.put("leaked tag storage", ValueText.text(leaks));
        view.listHoldings((name, value) -> state.put(withLetters(name), value));
        state.addFlushes(impl.events());
        return state.rows;
    }

    private static String withLetters(String text) {
        return text.replace("of mm 0", "of process A").replace("of mm 1", "of process B");
    }

    private void put(String name, String... attributes) {
        rows.put(name, List.of(attributes));
    }

    private static String when(boolean condition, String text) {
        return condition ? text : "";
    }

    private void addAddress(MmId id, int va) {
        int mm = id.index();
        if (!view.alive(mm)) {
            put(id + " v" + va, "no VMA", "no PTE", "no PTE_CONT", "not pinned");
            return;
        }
        String pin = view.pinnedPage(mm, va) < 0
                ? "not pinned"
                : "pinned p" + view.pinnedPage(mm, va) + (view.pinWrite(mm, va) ? " rw" : " ro")
                        + when(!view.isPinnedPageInPlace(mm, va), " elsewhere");
        boolean isInPmd = view.beginsPmdMapping(mm, va - va % (1 << bounds.order()));
        put(
                id + " v" + va,
                view.hasVma(mm, va) ? vma(mm, va) : "no VMA",
                pte(mm, va) + when(isInPmd, " PMD-mapped"),
                when(!hasCont(mm, va), "no ") + "PTE_CONT",
                pin);
    }

    private boolean hasCont(int mm, int va) {
        return view.alive(mm) && (view.rawPte(mm, va) >> 52 & 1) != 0;
    }

    private String vma(int mm, int va) {
        return "VMA " + ValueText.text(view.vmaProt(mm, va)) + when(view.vmaMte(mm, va), " mte")
                + when(view.vmaLocked(mm, va), " locked") + when(view.vmaDontCopy(mm, va), " dontfork")
                + when(view.vmaWipeOnFork(mm, va), " wipeonfork")
                + when(view.vmaOffset(mm, va) >= 0, " of o" + view.vmaOffset(mm, va));
    }

    private String pte(int mm, int va) {
        long pte = view.pte(mm, va);
        if (PteCodec.isPresent(pte)) {
            return "PTE -> p" + PteCodec.pfn(pte) + " " + ValueText.text(PteCodec.prot(pte))
                    + when(PteCodec.isTagged(pte), " tagged") + when(PteCodec.isDirty(pte), " dirty")
                    + when(!PteCodec.isYoung(pte), " old") + when(PteCodec.isWaiting(pte), " waiting for tag storage");
        }
        if (PteCodec.isZero(pte)) {
            return "PTE -> the zero page " + (PteCodec.prot(pte).readable() ? "ro" : "none")
                    + when(PteCodec.isTagged(pte), " tagged");
        }
        if (PteCodec.isMigration(pte)) {
            String access =
                    List.of("ro", "ro exclusive", "rw").get(PteCodec.swapType(pte) - PteCodec.FIRST_RESERVED_TYPE);
            return "PTE -> p" + PteCodec.migrationPfn(pte) + " migrating " + access
                    + when(PteCodec.migrationDirty(pte), " dirty");
        }
        return PteCodec.isSwap(pte)
                ? "PTE -> swap s" + view.pteSlot(mm, va) + when(PteCodec.swapExclusive(pte), " exclusive")
                : "no PTE";
    }

    private void addContpteBlocks(MmId mm) {
        for (int first = 0; bounds.cont() > 1 && first < bounds.vas(); first += bounds.cont()) {
            int last = Math.min(first + bounds.cont(), bounds.vas()) - 1;
            Map<Boolean, List<String>> byBit = IntStream.rangeClosed(first, last)
                    .boxed()
                    .collect(Collectors.partitioningBy(
                            va -> hasCont(mm.index(), va), Collectors.mapping(va -> "v" + va, Collectors.toList())));
            List<String> with = byBit.get(true);
            List<String> without = byBit.get(false);
            String mixed = with.size() <= without.size()
                    ? " only in " + Phrases.first(4, with)
                    : " except in " + Phrases.first(4, without);
            put(
                    range(mm, first, last) + " contpte",
                    with.isEmpty() ? "no PTE_CONT" : "PTE_CONT" + when(!without.isEmpty(), mixed));
        }
    }

    private static String range(MmId mm, int first, int last) {
        return mm + " v" + first + when(last > first, "-v" + last);
    }

    private void addFlushes(List<HardwareEvent> events) {
        List<String> flushes = new ArrayList<>();
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.Flushed flush) {
                String missed = flush.agents().contains(Agent.OTHER_CPU)
                        ? when(!flush.agents().contains(Agent.DEVICE), " but not in devices")
                        : " on this CPU only";
                flushes.add(
                        range(flush.mm(), flush.first().index(), flush.last().index()) + missed);
            }
        }
        if (bounds.cont() > 1) {
            put("TLB", flushes.isEmpty() ? "no flush" : "flush " + Phrases.first(4, flushes));
        }
    }

    private void addFrame(int pfn) {
        boolean isUsed = !view.isFree(pfn);
        int head = view.head(pfn);
        String folio = view.order(head) == 0 ? "allocated" : "head of a folio of " + (1 << view.order(head)) + " pages";
        String inFolio = head == pfn ? folio : "in folio p" + head;
        String copied = view.moved(head) ? "moved" : "copied";
        String copy = view.awaitsCopy(head) ? "to be copied" : copied;
        byte[] tags = new byte[bounds.granules()];
        if (view.tagState(pfn) == TagState.TAGGED) {
            view.tags(pfn, new byte[view.geometry().tagBytes()], tags);
        }
        put(
                "p" + pfn,
                isUsed ? inFolio : "free",
                when(!view.anonExclusive(pfn), "not ") + "exclusive",
                isUsed ? "data " + Integer.toHexString(view.data(pfn)) : "no data",
                switch (view.tagState(pfn)) {
                    case UNTAGGED -> "untagged";
                    case LOCKED -> "tags being written";
                    case TAGGED -> "tags " + RunLengths.ofTags(tags);
                },
                when(!view.hasReservedTagStorage(pfn), "no ") + "tag storage reserved",
                isUsed && view.folioSlot(head) >= 0
                        ? "in swap cache at s" + (view.folioSlot(head) + pfn - head)
                        : "not in swap cache",
                isUsed ? LOCKS.get(view.lockHolder(head)) : "unlocked",
                isUsed && view.migrationTo(head) >= 0
                        ? copy + " to p" + (view.migrationTo(head) + pfn - head)
                        : "no destination",
                isUsed && view.dirty(head) ? "dirty" : "clean",
                when(!isUsed || !view.writeback(head), "not ") + "under writeback",
                when(!isUsed || !view.lazyFree(head), "not ") + "lazyfree",
                when(!isUsed || !view.ksm(head), "not ") + "merged");
        put("p" + pfn + " refcount", String.valueOf(view.refcount(pfn)));
        put("p" + pfn + " mapcount", String.valueOf(view.mapcount(pfn)));
        if (!bounds.regions().isEmpty() && view.blockAround(pfn) == pfn) {
            int users = view.blockUsers(pfn);
            put("p" + pfn + " tag block", users == 0 ? "no page uses it" : "used by " + Phrases.count(users, "page"));
        } else {
            put("p" + pfn + " tag block", "no block begins here");
        }
    }

    private void addSlot(int slot) {
        // After a bug, several folios may claim the slot.
        boolean isOutdated = IntStream.range(0, bounds.pages())
                .filter(pfn -> !view.isFree(pfn) && view.folioSlot(view.head(pfn)) >= 0 && view.dirty(view.head(pfn)))
                .anyMatch(pfn -> view.folioSlot(view.head(pfn)) + pfn - view.head(pfn) == slot);
        boolean isCurrent = view.slotState(slot) == SlotState.IN_USE && !isOutdated;
        put(
                "s" + slot,
                ValueText.text(view.slotState(slot)).replace('-', ' '),
                isCurrent ? "data " + Integer.toHexString(view.slotData(slot)) : "no current data");
        put("s" + slot + " swap count", String.valueOf(view.swapCount(slot)));
        byte[] tags = new byte[bounds.granules()];
        boolean isSaved = readSavedTags(slot, tags);
        if (bounds.profile().save() == Profile.SaveAt.UNMAP) {
            put("swap-in of s" + slot, isSaved ? "restores tags " + RunLengths.ofTags(tags) : "no tags to restore");
        } else {
            put("s" + slot + " tag buffer", isSaved ? "present, tags " + RunLengths.ofTags(tags) : "none");
        }
    }

    private boolean readSavedTags(int slot, byte[] tags) {
        boolean isFound = view.expectedTags(-1, -1, slot, tags);
        if (view.slotState(slot) != SlotState.IN_USE) {
            return isFound;
        }
        for (int mm = 0; mm < bounds.mms(); mm++) {
            for (int va = 0; view.alive(mm) && va < bounds.vas() && !isFound; va++) {
                isFound = view.pteSwap(mm, va) && view.pteSlot(mm, va) == slot && view.expectedTags(mm, va, slot, tags);
            }
        }
        for (int offset = 0; offset < bounds.offsets() && !isFound; offset++) {
            isFound = view.fileSlot(offset) == slot && view.expectedFileTags(offset, slot, tags);
        }
        return isFound;
    }
}
