package dev.pagetwin.checker.model.explore.encoding;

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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Encodes a state so that two encodings are equal if and only if the states are. There is a section for each address
 * space, frame and slot, and a last one for the shmem file and the swap devices. An optional value is one bit, and
 * later the value. {@code MachineEncoderTest} fails if a component is forgotten. Not thread-safe.
 */
public final class MachineEncoder {
    private final Bounds bounds;
    private final FieldWriter out;

    public MachineEncoder(Bounds bounds, AnnotatedBits buffer) {
        this.bounds = bounds;
        this.out = new FieldWriter(bounds, buffer);
    }

    /** @throws IllegalArgumentException if the state has other bounds */
    public void encode(Machine m) {
        // The comparison by identity is only a shortcut, since this runs for every state.
        if (m.bounds() != bounds && !m.bounds().equals(bounds)) {
            throw new IllegalArgumentException("found " + m.bounds() + ", expected " + bounds);
        }
        for (int i = 0; i < bounds.mms(); i++) {
            out.beginSection();
            putAddressSpace(m.mms().get(MmId.of(i)));
        }
        for (int i = 0; i < bounds.pages(); i++) {
            out.beginSection();
            // A folio is recorded at its first frame. For any other frame it is null.
            putFolio(m.folios().get(Pfn.of(i)));
            putPage(m.page(Pfn.of(i)));
        }
        for (int i = 0; i < bounds.slots(); i++) {
            out.beginSection();
            putSlotAndSavedTags(m, SlotId.of(i));
        }
        out.beginSection();
        for (int i = 0; i < bounds.offsets(); i++) {
            putFileEntry(m.file().entries().get(Offset.of(i)));
            Content expectedContent = m.file().ghost().at(Offset.of(i));
            putContent(expectedContent);
        }
        for (int i = 0; i < bounds.devices(); i++) {
            out.putNibble(m.devices().at(SwapDeviceId.of(i)).ordinal());
        }
    }

    private void putSlotAndSavedTags(Machine m, SlotId slot) {
        out.putNibble(m.slot(slot).state().ordinal());
        out.putNibble(m.slot(slot).data());
        Tags savedTags = m.tagStore().saved().get(slot);
        if (out.putPresence(savedTags)) {
            putTags(savedTags);
        }
    }

    private void putAddressSpace(@Nullable Mm mm) {
        if (!out.putPresence(mm)) {
            return;
        }
        for (int i = 0; i < bounds.vas(); i++) {
            Va va = Va.of(i);
            putVma(mm.vmas().get(va));
            putPte(mm.ptes().get(va));
            Content expectedContent = mm.ghost().get(va);
            PinnedPage pin = mm.pins().get(va);
            Leaf pmdMapping = mm.leaves().get(va);
            out.putFlags(expectedContent != null, pin != null, pmdMapping != null);
            if (expectedContent != null) {
                putContent(expectedContent);
            }
            if (pin != null) {
                out.putPfn(pin.page());
                out.putFlags(pin.write(), pin.placed());
            }
            if (pmdMapping != null) {
                out.putNibble(pmdMapping.order());
            }
        }
        Call callInProgress = mm.call();
        if (out.putPresence(callInProgress)) {
            putCall(callInProgress);
        }
    }

    private void putVma(@Nullable Vma vma) {
        if (out.putPresence(vma)) {
            out.putNibble(vma.prot().ordinal());
            Offset offset = vma.offset();
            out.putFlags(vma.mte(), offset != null);
            if (offset != null) {
                out.putNumber(offset.index());
            }
            out.putFlags(vma.locked(), vma.dontCopy(), vma.wipeOnFork());
        }
    }

    private void putPte(@Nullable Pte pte) {
        if (pte == null) {
            out.putNibble(TypeCodes.PTE_NONE);
        } else if (pte instanceof Pte.Present present) {
            out.putNibble(TypeCodes.PTE_PRESENT);
            out.putPfn(present.page());
            out.putNibble(present.prot().ordinal());
            out.putFlags(present.tagged(), present.dirty());
            out.putNibble(present.age().ordinal());
            out.putFlag(present.waits());
        } else if (pte instanceof Pte.Swap swap) {
            out.putNibble(TypeCodes.PTE_SWAP);
            out.putSlot(swap.slot());
            out.putFlag(swap.exclusive());
        } else if (pte instanceof Pte.Migration migration) {
            out.putNibble(TypeCodes.PTE_MIGRATION);
            out.putPfn(migration.page());
            out.putNibble(migration.kind().ordinal());
            out.putFlag(migration.dirty());
        } else if (pte instanceof Pte.Zero zero) {
            out.putNibble(TypeCodes.PTE_ZERO);
            out.putFlags(zero.readable(), zero.tagged());
        } else {
            throw new IllegalStateException("no encoding for " + pte);
        }
    }

    private void putFolio(@Nullable Folio folio) {
        if (!out.putPresence(folio)) {
            return;
        }
        out.putNibble(folio.order());
        out.putNibble(folio.lock().ordinal());
        Destination migratesTo = folio.to();
        if (out.putPresence(migratesTo)) {
            out.putPfn(migratesTo.page());
            out.putFlags(migratesTo.moved(), migratesTo.empty());
        }
        SlotId slot = folio.slot();
        out.putFlags(folio.dirty(), folio.writeback(), slot != null);
        if (slot != null) {
            out.putSlot(slot);
        }
        out.putFlags(folio.lazyFree(), folio.ksm());
    }

    private void putPage(Page page) {
        out.putNibble(page.data());
        putTags(page.tags());
        out.putNibble(page.tagState().ordinal());
        out.putFlags(page.exclusive(), page.reserved());
    }

    private void putContent(Content content) {
        out.putNibble(content.data());
        putTags(content.tags());
        out.putFlag(content.discardable());
    }

    private void putTags(Tags tags) {
        for (int granule = 0; granule < tags.granules(); granule++) {
            out.putNibble(tags.get(granule));
        }
    }

    private void putFileEntry(@Nullable FileEntry entry) {
        if (entry == null) {
            out.putNibble(TypeCodes.FILE_HOLE);
        } else if (entry instanceof FileEntry.Resident resident) {
            out.putNibble(TypeCodes.FILE_RESIDENT);
            out.putPfn(resident.page());
        } else {
            out.putNibble(TypeCodes.FILE_SWAPPED);
            out.putSlot(((FileEntry.Swapped) entry).slot());
        }
    }

    /** A nibble for the type, followed by the fields. */
    private void putCall(Call call) {
        switch (call) {
            case Call.SwappingIn fault -> {
                out.putNibble(TypeCodes.CALL_SWAPPING_IN);
                out.putVa(fault.va());
                out.putSlot(fault.slot());
                out.putOptionalPfn(fault.page());
                out.putFlag(fault.bypass());
            }
            case Call.Reserving fault -> {
                out.putNibble(TypeCodes.CALL_RESERVING);
                out.putVa(fault.va());
                out.putPfn(fault.page());
                out.putPfn(fault.next());
                out.putNibble(fault.tries());
                out.putFlag(fault.allocating());
            }
            case Call.Protecting mprotect -> {
                out.putNibble(TypeCodes.CALL_PROTECTING);
                out.putVa(mprotect.next());
                out.putVa(mprotect.last());
                out.putFlags(mprotect.clearing(), mprotect.sawUntagged());
            }
            case Call.Moving mremap -> {
                out.putNibble(TypeCodes.CALL_MOVING);
                out.putVa(mremap.from());
                out.putNumber(mremap.len());
                out.putVa(mremap.to());
                out.putNumber(mremap.size());
                out.putOptionalVa(mremap.next());
                out.putFlag(mremap.back());
            }
            case Call.Forking fork -> {
                out.putNibble(TypeCodes.CALL_FORKING);
                out.putMmId(fork.child());
                out.putVa(fork.next());
            }
            case Call.Zapping zap -> {
                out.putNibble(TypeCodes.CALL_ZAPPING);
                out.putVa(zap.first());
                out.putVa(zap.last());
                out.putNibble(zap.reason().ordinal());
            }
            case Call.Collapsing collapse -> {
                out.putNibble(TypeCodes.CALL_COLLAPSING);
                out.putVa(collapse.va());
                out.putNibble(collapse.order());
                out.putPfn(collapse.to());
                out.putFlag(collapse.copied());
            }
            case Call.Copying fault -> {
                out.putNibble(TypeCodes.CALL_COPYING);
                out.putVa(fault.va());
                out.putPfn(fault.from());
                out.putPfn(fault.to());
                out.putFlag(fault.unshare());
            }
            case Call.Poking poke -> {
                out.putNibble(TypeCodes.CALL_POKING);
                out.putPfn(poke.page());
            }
            case Call.Installing fault -> {
                out.putNibble(TypeCodes.CALL_INSTALLING);
                out.putVa(fault.va());
                out.putSlot(fault.slot());
                out.putPfn(fault.page());
            }
        }
    }
}
