package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A fault on an empty PTE of an anonymous VMA maps a new, zeroed, exclusive page. If the VMA has memory tags, the
 * page's tags are zeroed too. Locks: {@code mmap_lock} (read), and the page table lock.
 *
 * @param write whether the access is a write; a read maps the page read-only
 * @param page the frame to use, or null if none can be allocated
 */
@Operation(kernel = "do_anonymous_page", text = "{mm} faults in {page} at {va}")
public record Fault(MmId mm, Va va, boolean write, @Nullable Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Prot prot = m.mm(mm).vmas().at(va).prot();
        if (write ? !prot.writable() : !prot.readable()) {
            return NOT_PERMITTED;
        }
        if (m.mm(mm).ptes().has(va)) {
            return POPULATED;
        }
        return Guards.canAllocate(m, page, /* tagged= */ m.mm(mm).vmas().at(va).mte());
    }

    @Override
    public Outcome step(Machine m) {
        if (page == null) {
            return Outcome.failed(Errno.ENOMEM, m);
        }
        return Outcome.ok(mapZeroed(m, mm, va, page, write));
    }

    public static Machine mapZeroed(Machine m, MmId mm, Va va, Pfn page, boolean write) {
        Vma vma = m.mm(mm).vmas().at(va);
        Machine out = TagStorageUse.allocateFolio(m, page, Folio.NEW, vma.mte());
        Pte.Present entry = new Pte.Present(page, write ? Prot.RW : Prot.RO, vma.mte(), /* dirty= */ write);
        // If the page's tag storage is lent to other data, withStorageCheck makes a tagged PTE PROT_NONE, so that the
        // next access faults and reserves it.
        return zeroed(out, page, vma.mte()).withPte(mm, va, TagStorageUse.withStorageCheck(out, entry));
    }

    /**
     * Returns the state in which the new page is zeroed and exclusive. Its tags are zeroed only if it has tag storage.
     */
    public static Machine zeroed(Machine m, Pfn page, boolean mte) {
        // scrub is an option of the modelled kernel: as on SPARC, even a page of an untagged VMA gets zero tags.
        boolean zeroTags = (mte || m.bounds().profile().scrub()) && m.hasStorage(page);
        Page zeroed = zeroTags ? m.blank().withTags(m.zeroContent().tags()) : m.blank();
        return m.withPage(page, zeroed.withExclusive(true));
    }
}
