package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes each object of one state in words. An object is a process, an address, a page frame, a swap slot and so on.
 * {@link ObjectTimelines} compares the descriptions of successive states, to show what each step has changed.
 *
 * <p>A description is a list of attributes, such as {@code ["VMA rw mte", "-> p0 rw tagged", "not pinned"]} for an
 * address. An object always has the same attributes in the same order, so two states can be compared attribute by
 * attribute. Objects have short names: {@code A} is a process, {@code v0} an address, {@code p0} a page frame, and
 * {@code s0} a swap slot. An id's {@code symbol()} and {@code toString()} both give this name.
 *
 * <p>The specification also remembers what user space has stored, to check later reads. That is not described.
 */
final class ObjectDescriptions {
    private final Map<TimelineKind.Key, List<String>> attributesByObject = new LinkedHashMap<>();

    private ObjectDescriptions() {}

    /**
     * The attributes of each object in the state of one side, which is the specification or the implementation. All
     * states of the same machine size have the same keys, in the same order.
     */
    static Map<TimelineKind.Key, List<String>> describeObjects(RecordedRun.Side side) {
        ObjectDescriptions descriptions = new ObjectDescriptions();
        Machine m = side.machine();
        m.bounds().mmIds().forEach(mm -> descriptions.addProcess(m, mm));
        m.pages().forEach((pfn, page) -> descriptions.addPage(m, pfn, page));
        descriptions.addSlots(m);
        descriptions.addSharedFile(m);
        descriptions.addSwapDevices(m);
        descriptions.addTagStorage(side.accounting());
        return descriptions.attributesByObject;
    }

    /**
     * Describes each refcount, mapcount and swap count as an object of its own. The counts follow from the rest of the
     * state, so reports show them only if the two sides disagree.
     */
    static Map<TimelineKind.Key, List<String>> describeCounters(RecordedRun.Side side) {
        ObjectDescriptions descriptions = new ObjectDescriptions();
        Accounting accounting = side.accounting();
        accounting.references().forEach((pfn, count) -> descriptions.addCounter(pfn, "refcount", count));
        accounting.mappings().forEach((pfn, count) -> descriptions.addCounter(pfn, "mapcount", count));
        IdMap<SlotId, Integer> swapCounts = accounting.users();
        swapCounts.forEach((slot, count) -> descriptions.addCounter(slot, "swap count", count));
        return descriptions.attributesByObject;
    }

    /**
     * Adds an object. Its key holds its kind, its name, such as "p0 refcount", and the id that it is about, such as p0.
     * By that id, a report tells whether the object has to do with the failure.
     */
    private void put(TimelineKind.Key object, String... attributes) {
        attributesByObject.put(object, List.of(attributes));
    }

    private void addCounter(Id id, String counter, int count) {
        String name = id + " " + counter;
        put(TimelineKind.COUNTER.key(name, id), String.valueOf(count));
    }

    /** Adds a process, its system call in progress, and each of its addresses. The process need not exist. */
    private void addProcess(Machine m, MmId id) {
        Mm mm = m.mms().get(id);
        put(TimelineKind.MM.key(id.symbol()), mm == null ? "does not exist" : "exists");
        put(TimelineKind.CALL.key(id + " call"), mm == null ? "none" : ValueText.text(mm.call()));
        for (Va va : m.bounds().vaIds()) {
            TimelineKind.Key address = TimelineKind.PTE.key(id + " " + va, va);
            if (mm == null) {
                // A process that does not exist has no VMA, no PTE and no pin.
                put(address, vmaText(null), pteText(null), pinText(null));
            } else {
                boolean isPmdMapped = mm.leafOf(va) != null;
                String pte = pteText(mm.ptes().get(va)) + (isPmdMapped ? " PMD-mapped" : "");
                put(address, vmaText(mm.vmas().get(va)), pte, pinText(mm.pins().get(va)));
            }
        }
    }

    /**
     * Adds a page frame. A folio is recorded at its head page. For a tail page or a free frame the folio is null, and
     * its flags read as unset.
     */
    private void addPage(Machine m, Pfn pfn, Page page) {
        Folio folio = m.folios().get(pfn);
        SlotId slot = folio == null ? null : folio.slot();
        put(
                TimelineKind.PAGE.key(pfn.symbol(), pfn),
                allocationText(m, pfn),
                page.exclusive() ? "exclusive" : "not exclusive",
                "data " + Integer.toHexString(page.data()),
                tagsText(page),
                slot == null ? "not in swap cache" : "in swap cache at " + slot,
                lockText(folio == null ? FolioLock.NONE : folio.lock()),
                destinationText(folio == null ? null : folio.to()),
                folio != null && folio.dirty() ? "dirty" : "clean",
                folio != null && folio.writeback() ? "under writeback" : "not under writeback",
                folio != null && folio.lazyFree() ? "lazyfree" : "not lazyfree",
                folio != null && folio.ksm() ? "merged" : "not merged");
    }

    private void addSlots(Machine m) {
        m.slots().forEach((id, slot) -> {
            // The content is the slot's data and saved tags, in the form of a page.
            String content = slotContentText(ReportedMachine.content(m, id));
            put(TimelineKind.SLOT.key(id.symbol(), id), ValueText.text(slot.state()), content);
        });
    }

    /** Adds each page of the model's only shmem file. */
    private void addSharedFile(Machine m) {
        for (Offset offset : m.bounds().offsetIds()) {
            FileEntry entry = m.file().entries().get(offset);
            put(TimelineKind.OFFSET.key(offset.symbol(), offset), fileEntryText(entry));
        }
    }

    private void addSwapDevices(Machine m) {
        m.devices().forEach((id, device) -> {
            // A machine's only swap device needs no number.
            String number = m.bounds().devices() == 1 ? "" : " " + id;
            put(TimelineKind.DEVICE.key("swap device" + number), ValueText.text(device));
        });
    }

    /** Adds each block of dynamic tag storage (RAM that holds either tags or data), and any storage that has leaked. */
    private void addTagStorage(Accounting accounting) {
        // The users of a block of tag storage are the pages whose tags it holds.
        accounting.storageUsers().forEach((block, users) -> {
            String use = users == 0 ? "holds no tags" : "holds the tags of " + Phrases.count(users, "page");
            put(TimelineKind.TAG_BLOCK.key(block + " tag block", block), use);
        });
        put(TimelineKind.LEAKED_TAGS.key("leaked tag storage"), ValueText.text(accounting.leakedTags()));
    }

    private static String vmaText(@Nullable Vma vma) {
        if (vma == null) {
            return "no VMA";
        }
        // Only a VMA of the shared file has an offset.
        String offsetText = vma.offset() == null ? "" : " of " + vma.offset();
        return "VMA " + ValueText.text(vma.prot()) + (vma.mte() ? " mte" : "") + (vma.locked() ? " locked" : "")
                + offsetText;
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
                yield "-> " + present.page() + " " + ValueText.text(present.prot()) + flags + ageText(present.age());
            }
            case Pte.Zero zero -> "-> the zero page " + ValueText.text(zero.prot()) + (zero.tagged() ? " tagged" : "");
            case Pte.Migration migration ->
                "-> " + migration.page() + " migrating" + migrationAccessText(migration)
                        + (migration.dirty() ? " dirty" : "");
            case Pte.Swap swapped -> "-> swap " + swapped.slot() + (swapped.exclusive() ? " exclusive" : "");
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
        // placed() is false if the pinned address has since been unmapped or moved. The page is then "elsewhere".
        return "pinned " + pin.page() + (pin.write() ? " rw" : " ro") + (pin.placed() ? "" : " elsewhere");
    }

    private static String allocationText(Machine m, Pfn pfn) {
        if (m.free(pfn)) {
            return "free";
        }
        boolean isHeadPage = m.folios().has(pfn);
        return isHeadPage ? "allocated" : "in folio " + m.head(pfn);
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

    /** How far the migration of a folio has come. */
    private static String destinationText(@Nullable Destination to) {
        if (to == null) {
            return "no destination";
        }
        if (to.empty()) {
            // The destination is allocated, but nothing was copied yet.
            return "to be copied to " + to.page();
        }
        // The data has been copied. moved() says whether the destination has also replaced the source already.
        return (to.moved() ? "moved to " : "copied to ") + to.page();
    }

    private static String slotContentText(Page saved) {
        boolean isEmpty = saved.data() == 0 && !saved.tagged();
        return isEmpty ? "holds nothing" : "holds data " + Integer.toHexString(saved.data()) + ", " + tagsText(saved);
    }

    /** The tags of a page, with runs of equal tags abbreviated. */
    private static String tagsText(Page page) {
        return switch (page.tagState()) {
            case UNTAGGED -> "untagged";
            case LOCKED -> "tags being written";
            case TAGGED -> "tags " + RunLengths.ofTags(page.tags().toString());
        };
    }
}
