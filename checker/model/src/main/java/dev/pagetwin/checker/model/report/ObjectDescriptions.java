package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes each object of one state in words, as a list of attributes: {@code ["VMA rw mte", "PTE -> p0 rw", ...]}. An
 * object always has the same attributes in the same order, so two states can be compared attribute by attribute.
 */
final class ObjectDescriptions {
    private final Map<TimelineKind.Key, List<String>> attributesByObject = new LinkedHashMap<>();

    private final StepSnapshot snapshot;

    private ObjectDescriptions(StepSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /** One side, as it is compared. All states of the same machine size have the same keys, in the same order. */
    static Map<TimelineKind.Key, List<String>> describeCompared(StepSnapshot snapshot, StepSnapshot.Side side) {
        Machine m = side.machine();
        Map<SlotId, String> savedTags = new HashMap<>();
        m.tagStore().saved().forEach((slot, tags) -> savedTags.put(slot, RunLengths.ofTags(tags.toString())));
        StepSnapshot.Actual actual = snapshot.actual();
        if (actual != null && !side.accounting().leakedTags().isEmpty()) {
            // The comparison of slots leaves the tags of a free one to the check for leaks.
            actual.savedTags().forEach((slot, tags) -> {
                if (m.slot(slot).state() == SlotState.FREE) {
                    savedTags.put(slot, tags);
                }
            });
        }
        return describe(snapshot, side, savedTags, /* slotData= */ Map.of());
    }

    /** The design's own values, also where the comparison tolerates or ignores them. */
    static Map<TimelineKind.Key, List<String>> describeActual(StepSnapshot snapshot) {
        StepSnapshot.Actual actual = snapshot.actual();
        StepSnapshot.Side compared = snapshot.impl();
        if (actual == null || compared == null) {
            return describeCompared(snapshot, snapshot.implOrSpec());
        }
        StepSnapshot.Side side = new StepSnapshot.Side(actual.machine(), compared.accounting());
        return describe(snapshot, side, actual.savedTags(), actual.slotData());
    }

    private static Map<TimelineKind.Key, List<String>> describe(
            StepSnapshot snapshot,
            StepSnapshot.Side side,
            Map<SlotId, String> savedTags,
            Map<SlotId, Integer> slotData) {
        ObjectDescriptions descriptions = new ObjectDescriptions(snapshot);
        Machine m = side.machine();
        m.bounds().mmIds().forEach(mm -> descriptions.addProcess(m, mm));
        m.pages().forEach((pfn, page) -> descriptions.addPage(m, pfn, page));
        descriptions.addSlots(m, slotData);
        m.bounds().slotIds().forEach(slot -> descriptions.addSavedTags(m.bounds(), slot, savedTags.get(slot)));
        descriptions.addSharedFile(m);
        descriptions.addSwapDevices(m);
        descriptions.addTagStorage(m, side.accounting());
        descriptions.addCounters(side.accounting());
        return descriptions.attributesByObject;
    }

    /** The ghost state: what must be read back at each address and file offset. */
    static Map<TimelineKind.Key, String> describeExpected(Machine m) {
        Map<TimelineKind.Key, String> expected = new LinkedHashMap<>();
        for (MmId id : m.bounds().mmIds()) {
            Mm mm = m.mms().get(id);
            for (Va va : m.bounds().vaIds()) {
                Content stored = mm == null ? null : mm.ghost().get(va);
                expected.put(TimelineKind.EXPECTED.key(id + " " + va, va), storedText(stored));
            }
        }
        m.file()
                .ghost()
                .forEach((offset, stored) -> expected.put(TimelineKind.EXPECTED.of(offset), storedText(stored)));
        return expected;
    }

    private void addCounters(Accounting accounting) {
        accounting.references().forEach((pfn, count) -> addCounter(pfn, "refcount", count));
        accounting.mappings().forEach((pfn, count) -> addCounter(pfn, "mapcount", count));
        accounting.users().forEach((slot, count) -> addCounter(slot, "swap count", count));
    }

    private void put(TimelineKind.Key object, String... attributes) {
        attributesByObject.put(object, List.of(attributes));
    }

    private void addCounter(Id id, String counter, int count) {
        String name = id + " " + counter;
        put(TimelineKind.COUNTER.key(name, id), String.valueOf(count));
    }

    /** The process need not exist. */
    private void addProcess(Machine m, MmId id) {
        Mm mm = m.mms().get(id);
        put(TimelineKind.MM.key(id.symbol()), mm == null ? "does not exist" : "exists");
        put(TimelineKind.call(id), mm == null ? "none" : ValueText.text(mm.call()));
        for (Va va : m.bounds().vaIds()) {
            TimelineKind.Key address = TimelineKind.address(id, va);
            String cont = snapshot.hasPteCont(id, va) ? "PTE_CONT" : "no PTE_CONT";
            if (mm == null) {
                // A process that does not exist has no VMA, no PTE and no pin.
                put(address, vmaText(null), pteText(null), cont, pinText(null));
            } else {
                boolean isPmdMapped = mm.leafOf(va) != null;
                String pte = pteText(mm.ptes().get(va)) + (isPmdMapped ? " PMD-mapped" : "");
                put(
                        address,
                        vmaText(mm.vmas().get(va)),
                        pte,
                        cont,
                        pinText(mm.pins().get(va)));
            }
        }
    }

    /** Adds a page frame, with the flags of its folio. */
    private void addPage(Machine m, Pfn pfn, Page page) {
        Pfn head = m.free(pfn) ? pfn : m.head(pfn);
        Folio folio = m.folios().get(head);
        int index = pfn.index() - head.index();
        SlotId firstSlot = folio == null ? null : folio.slot();
        put(
                TimelineKind.PAGE.of(pfn),
                allocationText(m, pfn),
                page.exclusive() ? "exclusive" : "not exclusive",
                folio == null ? "no data" : dataText(page.data()),
                tagsText(page),
                page.reserved() ? "tag storage reserved" : "no tag storage reserved",
                firstSlot == null ? "not in swap cache" : "in swap cache at " + SlotId.of(firstSlot.index() + index),
                lockText(folio == null ? FolioLock.NONE : folio.lock()),
                destinationText(folio == null ? null : folio.to(), index),
                folio != null && folio.dirty() ? "dirty" : "clean",
                folio != null && folio.writeback() ? "under writeback" : "not under writeback",
                folio != null && folio.lazyFree() ? "lazyfree" : "not lazyfree",
                folio != null && folio.ksm() ? "merged" : "not merged");
    }

    private void addSlots(Machine m, Map<SlotId, Integer> slotData) {
        List<Folio> cached = m.folios().keys().stream()
                .map(head -> m.folios().at(head))
                .filter(Folio::cached)
                .toList();
        m.slots().forEach((id, slot) -> {
            boolean isOutdated = cached.stream().anyMatch(folio -> folio.caches(id) && folio.dirty());
            String data = slot.state() != SlotState.IN_USE || isOutdated
                    ? "no current data"
                    : dataText(slotData.getOrDefault(id, slot.data()));
            put(TimelineKind.SLOT.of(id), ValueText.text(slot.state()).replace('-', ' '), data);
        });
    }

    private void addSavedTags(Bounds bounds, SlotId slot, @Nullable String tags) {
        TimelineKind.Key object = TimelineKind.savedTags(bounds, slot);
        if (object.kind() == TimelineKind.SWAP_IN) {
            put(object, tags == null ? "no tags to restore" : "restores tags " + tags);
        } else {
            put(object, tags == null ? "none" : "present, tags " + tags);
        }
    }

    private void addSharedFile(Machine m) {
        for (Offset offset : m.bounds().offsetIds()) {
            FileEntry entry = m.file().entries().get(offset);
            put(TimelineKind.OFFSET.of(offset), fileEntryText(entry));
        }
    }

    private void addSwapDevices(Machine m) {
        m.devices().forEach((id, device) -> {
            // A machine's only swap device needs no number.
            String number = m.bounds().devices() == 1 ? "" : " " + id;
            put(TimelineKind.DEVICE.key("swap device" + number), ValueText.text(device));
        });
    }

    private void addTagStorage(Machine m, Accounting accounting) {
        // The two sides may disagree on where the blocks begin.
        for (Pfn frame : m.managed() ? m.bounds().pfns() : List.<Pfn>of()) {
            Integer users = accounting.storageUsers().get(frame);
            put(TimelineKind.tagBlock(frame), users == null ? "no block begins here" : usersText(users));
        }
        put(
                TimelineKind.LEAKED_TAGS.key("leaked tag storage"),
                ImplMessages.ofLeak(ValueText.text(accounting.leakedTags())));
    }

    private static String usersText(int users) {
        return users == 0 ? "no page uses it" : "used by " + Phrases.count(users, "page");
    }

    private static String vmaText(@Nullable Vma vma) {
        if (vma == null) {
            return "no VMA";
        }
        // Only a VMA of the shared file has an offset.
        String offsetText = vma.offset() == null ? "" : " of " + vma.offset();
        return "VMA " + ValueText.text(vma.prot()) + (vma.mte() ? " mte" : "") + (vma.locked() ? " locked" : "")
                + (vma.dontCopy() ? " dontfork" : "") + (vma.wipeOnFork() ? " wipeonfork" : "") + offsetText;
    }

    private static String fileEntryText(@Nullable FileEntry entry) {
        if (entry instanceof FileEntry.Resident resident) {
            return "-> " + resident.page();
        }
        return entry instanceof FileEntry.Swapped swapped ? "-> swap " + swapped.slot() : "hole";
    }

    private static String ageText(AccessFlag age) {
        return switch (age) {
            case YOUNG -> "";
            case OLD -> " old";
            case UNKNOWN -> " old or young";
        };
    }

    private static String pteText(@Nullable Pte pte) {
        return switch (pte) {
            case Pte.Present present -> {
                String flags = (present.tagged() ? " tagged" : "") + (present.dirty() ? " dirty" : "");
                yield "PTE -> " + present.page() + " " + ValueText.text(present.prot()) + flags + ageText(present.age())
                        + (present.waits() ? " waiting for tag storage" : "");
            }
            case Pte.Zero zero ->
                "PTE -> the zero page " + ValueText.text(zero.prot()) + (zero.tagged() ? " tagged" : "");
            case Pte.Migration migration ->
                "PTE -> " + migration.page() + " migrating" + migrationAccessText(migration)
                        + (migration.dirty() ? " dirty" : "");
            case Pte.Swap swapped -> "PTE -> swap " + swapped.slot() + (swapped.exclusive() ? " exclusive" : "");
            case null -> "no PTE";
        };
    }

    /** The permissions of the PTE that a migration entry has replaced. */
    private static String migrationAccessText(Pte.Migration migration) {
        if (migration.writable()) {
            return " rw";
        }
        return migration.exclusive() ? " ro exclusive" : " ro";
    }

    private static String pinText(@Nullable PinnedPage pin) {
        if (pin == null) {
            return "not pinned";
        }
        return "pinned " + pin.page() + (pin.write() ? " rw" : " ro") + (pin.placed() ? "" : " elsewhere");
    }

    private static String allocationText(Machine m, Pfn pfn) {
        if (m.free(pfn)) {
            return "free";
        }
        Folio folio = m.folios().get(pfn);
        if (folio == null) {
            return "in folio " + m.head(pfn);
        }
        return folio.large() ? "head of a folio of " + folio.pages() + " pages" : "allocated";
    }

    private static String lockText(FolioLock lock) {
        return switch (lock) {
            case NONE -> "unlocked";
            case RECLAIM -> "locked";
            case MIGRATION -> "locked to migrate";
            case DESTINATION -> "locked as a destination";
            case PAGEOUT -> "locked to page out";
            case COLLAPSE -> "locked to collapse";
            case OFFLINE -> "offline";
        };
    }

    /** How far the migration of the page with this index in its folio has come. */
    private static String destinationText(@Nullable Destination to, int index) {
        if (to == null) {
            return "no destination";
        }
        if (to.empty()) {
            // The destination is allocated, but nothing was copied yet.
            return "to be copied to " + to.page().plus(index);
        }
        return (to.moved() ? "moved to " : "copied to ") + to.page().plus(index);
    }

    private static String storedText(@Nullable Content stored) {
        if (stored == null || stored.isZero()) {
            return "none";
        }
        return dataText(stored.data()) + ", tags "
                + RunLengths.ofTags(stored.tags().toString())
                + (stored.discardable() ? ", or zeros after MADV_FREE" : "");
    }

    private static String dataText(int data) {
        return "data " + Integer.toHexString(data);
    }

    private static String tagsText(Page page) {
        return switch (page.tagState()) {
            case UNTAGGED -> "untagged";
            case LOCKED -> "tags being written";
            case TAGGED -> "tags " + RunLengths.ofTags(page.tags().toString());
        };
    }
}
