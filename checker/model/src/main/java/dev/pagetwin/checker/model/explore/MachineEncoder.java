package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.EnsuresNonNullIf;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Encodes states of the specification as bit strings, so that the exhaustive search can hash and store them.
 * {@link MachineDecoder} reads them back. Two states are equal exactly if their encodings are.
 * {@code MachineEncoderTest} fails if a component of the state is missing here. Not thread-safe.
 *
 * <p>Each private method appends the value that it is named after. A <em>flag</em> is one bit, and a <em>nibble</em> is
 * four. An optional value is a flag, followed by the value if there is one. The <em>ghost</em> of an address is the
 * specification's record of what user space has stored there. A <em>leaf</em> is a PMD mapping. A <em>call</em> is a
 * system call or page fault that a process has begun and not finished. PTEs, calls and file entries come in several
 * types, so each starts with one of the {@link TypeCodes}.
 *
 * <p>The encoding is divided into <em>sections</em>: one for each address space, frame and swap slot, and a last one
 * for the shmem file and the swap devices. {@link Canonicalizer} later reorders the sections and renumbers the ids in
 * them. For that reason ids are written with {@code putId}, which records where they are.
 */
final class MachineEncoder {
    /** The width of an enum constant, a tag, a data value, a folio order and the type of a call. */
    static final int NIBBLE = 4;

    private final Bounds bounds;
    private final int idBits;
    private final AnnotatedBits out;

    MachineEncoder(Bounds bounds, AnnotatedBits out) {
        this.bounds = bounds;
        this.idBits = idBits(bounds);
        this.out = out;
    }

    /** The width of an id, and of a length in pages. */
    static int idBits(Bounds bounds) {
        // A length can be as large as vas() itself, so it needs one more value than an address.
        int lengths = bounds.vas() + 1;
        int mostValues =
                Collections.max(List.of(bounds.mms(), lengths, bounds.pages(), bounds.slots(), bounds.offsets()));
        return Bits.width(mostValues);
    }

    /**
     * Appends a state, section by section.
     *
     * @throws IllegalArgumentException if the state has other bounds
     */
    void put(Machine m) {
        // The comparison by identity is only a shortcut, since this runs for every state.
        if (m.bounds() != bounds && !m.bounds().equals(bounds)) {
            throw new IllegalArgumentException("found " + m.bounds() + ", expected " + bounds);
        }
        for (int i = 0; i < bounds.mms(); i++) {
            out.beginSection();
            mm(m.mms().get(MmId.of(i)));
        }
        for (int i = 0; i < bounds.pages(); i++) {
            out.beginSection();
            // A folio is recorded at its first frame. For any other frame it is null.
            folio(m.folios().get(Pfn.of(i)));
            page(m.page(Pfn.of(i)));
        }
        for (int i = 0; i < bounds.slots(); i++) {
            out.beginSection();
            nibble(m.slot(SlotId.of(i)).state().ordinal());
            nibble(m.slot(SlotId.of(i)).data());
            Tags saved = m.tagStore().saved().get(SlotId.of(i));
            if (putPresence(saved)) {
                tags(saved);
            }
        }
        out.beginSection();
        for (int i = 0; i < bounds.offsets(); i++) {
            fileEntry(m.file().entries().get(Offset.of(i)));
            content(m.file().ghost().at(Offset.of(i)));
        }
        for (int i = 0; i < bounds.devices(); i++) {
            nibble(m.devices().at(SwapDeviceId.of(i)).ordinal());
        }
    }

    private void mm(@Nullable Mm mm) {
        if (!putPresence(mm)) {
            return;
        }
        for (int i = 0; i < bounds.vas(); i++) {
            Va va = Va.of(i);
            vma(mm.vmas().get(va));
            pte(mm.ptes().get(va));
            Content ghost = mm.ghost().get(va);
            PinnedPage pin = mm.pins().get(va);
            Leaf leaf = mm.leaves().get(va);
            flags(ghost != null, pin != null, leaf != null);
            if (ghost != null) {
                content(ghost);
            }
            if (pin != null) {
                pfn(pin.page());
                // A pin is placed if its address has been neither unmapped nor moved since the pin was taken.
                flags(pin.write(), pin.placed());
            }
            if (leaf != null) {
                nibble(leaf.order());
            }
        }
        Call call = mm.call();
        if (putPresence(call)) {
            call(call);
        }
    }

    private void vma(@Nullable Vma vma) {
        if (putPresence(vma)) {
            nibble(vma.prot().ordinal());
            Offset offset = vma.offset();
            flags(vma.mte(), offset != null);
            if (offset != null) {
                number(offset.index());
            }
            flags(vma.locked(), vma.dontCopy(), vma.wipeOnFork());
        }
    }

    private void pte(@Nullable Pte pte) {
        if (pte == null) {
            nibble(TypeCodes.PTE_NONE);
        } else if (pte instanceof Pte.Present present) {
            nibble(TypeCodes.PTE_PRESENT);
            pfn(present.page());
            nibble(present.prot().ordinal());
            flags(present.tagged(), present.dirty());
            nibble(present.age().ordinal());
            // This says whether the PTE waits for tag storage.
            flag(present.waits());
        } else if (pte instanceof Pte.Swap swap) {
            nibble(TypeCodes.PTE_SWAP);
            slot(swap.slot());
            flag(swap.exclusive());
        } else if (pte instanceof Pte.Migration migration) {
            nibble(TypeCodes.PTE_MIGRATION);
            pfn(migration.page());
            nibble(migration.kind().ordinal());
            flag(migration.dirty());
        } else if (pte instanceof Pte.Zero zero) {
            nibble(TypeCodes.PTE_ZERO);
            flags(zero.readable(), zero.tagged());
        } else {
            throw new IllegalStateException("no encoding for " + pte);
        }
    }

    private void call(Call call) {
        if (call instanceof Call.SwappingIn fault) {
            nibble(TypeCodes.CALL_SWAPPING_IN);
            va(fault.va());
            slot(fault.slot());
            optionalPfn(fault.page());
            flag(fault.bypass());
        } else if (call instanceof Call.Reserving fault) {
            // This is a fault that reserves tag storage for a folio.
            nibble(TypeCodes.CALL_RESERVING);
            va(fault.va());
            pfn(fault.page());
            pfn(fault.next());
            nibble(fault.tries());
            flag(fault.allocating());
        } else if (call instanceof Call.Protecting mprotect) {
            nibble(TypeCodes.CALL_PROTECTING);
            va(mprotect.next());
            va(mprotect.last());
            flags(mprotect.clearing(), mprotect.sawUntagged());
        } else if (call instanceof Call.Moving mremap) {
            nibble(TypeCodes.CALL_MOVING);
            va(mremap.from());
            number(mremap.len());
            va(mremap.to());
            number(mremap.size());
            optionalVa(mremap.next());
            flag(mremap.back());
        } else if (call instanceof Call.Forking fork) {
            nibble(TypeCodes.CALL_FORKING);
            out.putId(IdKinds.MM, fork.child().index(), idBits);
            va(fork.next());
        } else if (call instanceof Call.Zapping zap) {
            nibble(TypeCodes.CALL_ZAPPING);
            va(zap.first());
            va(zap.last());
            nibble(zap.reason().ordinal());
        } else if (call instanceof Call.Collapsing collapse) {
            nibble(TypeCodes.CALL_COLLAPSING);
            va(collapse.va());
            nibble(collapse.order());
            pfn(collapse.to());
            flag(collapse.copied());
        } else if (call instanceof Call.Copying fault) {
            nibble(TypeCodes.CALL_COPYING);
            va(fault.va());
            pfn(fault.from());
            pfn(fault.to());
            flag(fault.unshare());
        } else if (call instanceof Call.Poking poke) {
            // This is a ptrace call that has written a tag, and has yet to mark the page dirty.
            nibble(TypeCodes.CALL_POKING);
            pfn(poke.page());
        } else if (call instanceof Call.Installing fault) {
            // This is a swap fault that has freed the slot, and has yet to set the PTE.
            nibble(TypeCodes.CALL_INSTALLING);
            va(fault.va());
            slot(fault.slot());
            pfn(fault.page());
        } else {
            throw new IllegalStateException("no encoding for " + call);
        }
    }

    private void folio(@Nullable Folio folio) {
        if (!putPresence(folio)) {
            return;
        }
        nibble(folio.order());
        nibble(folio.lock().ordinal());
        Destination migratesTo = folio.to();
        if (putPresence(migratesTo)) {
            pfn(migratesTo.page());
            flags(migratesTo.moved(), migratesTo.empty());
        }
        SlotId slot = folio.slot();
        flags(folio.dirty(), folio.writeback(), slot != null);
        if (slot != null) {
            slot(slot);
        }
        flags(folio.lazyFree(), folio.ksm());
    }

    private void page(Page page) {
        nibble(page.data());
        tags(page.tags());
        nibble(page.tagState().ordinal());
        flags(page.exclusive(), page.reserved());
    }

    private void content(Content content) {
        nibble(content.data());
        tags(content.tags());
        flag(content.discardable());
    }

    private void tags(Tags tags) {
        for (int granule = 0; granule < tags.granules(); granule++) {
            nibble(tags.get(granule));
        }
    }

    private void fileEntry(@Nullable FileEntry entry) {
        if (entry == null) {
            nibble(TypeCodes.FILE_HOLE);
        } else if (entry instanceof FileEntry.Resident resident) {
            nibble(TypeCodes.FILE_RESIDENT);
            pfn(resident.page());
        } else {
            nibble(TypeCodes.FILE_SWAPPED);
            slot(((FileEntry.Swapped) entry).slot());
        }
    }

    // ---- single values

    private void optionalPfn(@Nullable Pfn pfn) {
        if (putPresence(pfn)) {
            pfn(pfn);
        }
    }

    private void optionalVa(@Nullable Va va) {
        if (putPresence(va)) {
            va(va);
        }
    }

    private void pfn(Pfn pfn) {
        out.putId(IdKinds.PAGE, pfn.index(), idBits);
    }

    private void slot(SlotId slot) {
        out.putId(IdKinds.SLOT, slot.index(), idBits);
    }

    private void va(Va va) {
        number(va.index());
    }

    /** Appends an address, a file offset or a length. These are never renumbered, so they do not count as ids. */
    private void number(int value) {
        out.putChecked(value, idBits);
    }

    private void nibble(int value) {
        out.putChecked(value, NIBBLE);
    }

    /** Appends a flag that says whether the value is non-null, and returns that flag. */
    @EnsuresNonNullIf(expression = "#1", result = true)
    private boolean putPresence(@Nullable Object value) {
        flag(value != null);
        return value != null;
    }

    private void flag(boolean value) {
        out.put(value ? 1 : 0, 1);
    }

    /** Appends two flags with one write, the first in the lower bit. */
    private void flags(boolean first, boolean second) {
        out.put((first ? 1 : 0) | (second ? 2 : 0), 2);
    }

    private void flags(boolean first, boolean second, boolean third) {
        out.put((first ? 1 : 0) | (second ? 2 : 0) | (third ? 4 : 0), 3);
    }
}
