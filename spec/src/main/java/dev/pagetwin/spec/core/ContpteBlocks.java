package dev.pagetwin.spec.core;

import static dev.pagetwin.spec.core.StepDisabled.require;
import static dev.pagetwin.spec.core.StepDisabled.required;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The core specification of contpte on arm64, as in Linux 6.12. An aligned block of PTEs is <b>folded</b> if they have
 * {@code PTE_CONT}. A TLB may then hold the block as one entry, and hardware may use any of its PTEs for any of its
 * pages. So the kernel remaps a folded block only as a whole, in three steps: <b>break</b>, <b>flush</b>, <b>make</b>.
 *
 * <ul>
 *   <li>To fold: {@code clear} each PTE, {@code flush} each, {@code setBlock}.
 *   <li>To unfold: {@code clearBlock}, {@code flush} each PTE, {@code set} each.
 *   <li>To move part of a folded block: unfold it, then {@code clear}, {@code mremap}, {@code set} and {@code flush}.
 * </ul>
 *
 * <p>Each public method is an atomic step, and they follow in any order. {@code require} and {@code required} are
 * guards: unless the condition holds, or the value exists, the step does not happen at all, even if it has already
 * made changes: the search runs it on a copy of the state, and then drops the copy. Left out: the young bit, which is
 * kept just like the dirty bit; lockless readers; accesses through a stale TLB entry; and CPUs with BBML3.
 *
 * @param addresses the virtual pages of all address spaces. This never changes
 * @param ptes the valid PTEs
 * @param held the PTE values in the kernel's local variables: cleared or newly built, and not yet set or released
 * @param unflushed the addresses whose PTE the kernel has cleared since it last flushed them
 * @param tlb what the TLBs of all CPUs and devices hold
 */
public record ContpteBlocks(
        Set<Address> addresses,
        Map<Address, Pte> ptes,
        Map<Address, Pte> held,
        Set<Address> unflushed,
        Set<TlbEntry> tlb) {

    /** A virtual page: its page number divided by {@code CONT_PTES}, and the remainder. */
    public record Address(int block, int index) {}

    /** A physical page: its folio, its PFN divided by {@code CONT_PTES}, and the remainder. */
    public record Page(int folio, int block, int index) {}

    /** {@code prot} stands for permissions and memory type. {@code written} is ghost state: a store hit this page. */
    public record Pte(Page page, int prot, boolean cont, boolean dirty, boolean written) {
        Pte withProt(int value) {
            return new Pte(page, value, cont, dirty, written);
        }

        Pte withCont(boolean value) {
            return new Pte(page, prot, value, dirty, written);
        }

        Pte withDirty(boolean value) {
            return new Pte(page, prot, cont, value, written);
        }

        Pte withWritten(boolean value) {
            return new Pte(page, prot, cont, dirty, value);
        }
    }

    /** A copy of the PTE at an address. With {@code cont} it translates the whole block. */
    public record TlbEntry(Address address, Page page, boolean cont) {
        boolean covers(Address other) {
            return address.equals(other) || cont && address.block() == other.block();
        }

        /** Two entries of a folded block may be copies of different PTEs, so only their physical block must agree. */
        boolean conflictsWith(TlbEntry other) {
            // Not symmetric: this entry must cover the other's address. noTlbConflict tries each pair in both orders.
            boolean mapsAlike = cont ? page.block() == other.page().block() : page.equals(other.page());
            return covers(other.address()) && (cont != other.cont() || !mapsAlike);
        }
    }

    // ---- The invariants, which hold after every step

    /** A folded block is whole, aligned and uniform, so it does not matter which of its PTEs hardware reads. */
    public boolean blocksAreConsistent() {
        return ptes.keySet().stream()
                .filter(address -> pteAt(address).cont())
                .allMatch(address -> blockOf(address).stream().allMatch(other -> fitsBlock(other, pteAt(address))));
    }

    /** TLB entries for the same address agree in size and page. Otherwise the CPU may abort, or mix the two. */
    public boolean noTlbConflict() {
        return tlb.stream().allMatch(entry -> tlb.stream().noneMatch(entry::conflictsWith));
    }

    /** The kernel sees each written page as dirty. Otherwise reclaim would discard the data. */
    public boolean noLostDirtyBit() {
        return ptes.keySet().stream().allMatch(address -> !pteAt(address).written() || isDirty(address))
                && held.values().stream().allMatch(pte -> !pte.written() || pte.dirty());
    }

    // ---- Hardware

    /** A table walk, which may be speculative, loads any valid PTE into a TLB. */
    public void walk(Address address) {
        tlb.add(new TlbEntry(address, pteAt(address).page(), pteAt(address).cont()));
    }

    /** A store writes to one page. The dirty bit lands in that page's PTE, or in any other of its folded block. */
    public void store(Address address, Address dirtied) {
        require(foldedWith(address).contains(dirtied));
        ptes.put(address, pteAt(address).withWritten(true));
        ptes.put(dirtied, pteAt(dirtied).withDirty(true));
    }

    // ---- Break and flush

    /** {@code __ptep_get_and_clear}: zap, exit, reclaim, mremap or a fold takes one PTE that is not folded. */
    public void clear(Address address) {
        require(!pteAt(address).cont()); // unfold first (contpte_try_unfold), or the block would have a hole
        take(address);
    }

    /** {@code contpte_convert}, {@code get_and_clear_full_ptes}: a loop takes each PTE of a folded block. */
    public void clearBlock(Address address) {
        require(pteAt(address).cont());
        boolean dirty = isDirty(address);
        for (Address member : blockOf(address)) {
            take(member);
            held.put(member, heldAt(member).withDirty(dirty)); // any PTE may have had the dirty bit of any page
        }
    }

    /** {@code __flush_tlb_range}, for one page: every entry that covers it goes, whatever its size. */
    public void flush(Address address) {
        tlb.removeIf(entry -> entry.covers(address));
        unflushed.remove(address);
    }

    // ---- What core mm does with a PTE that it holds. It knows nothing of PTE_CONT

    /** {@code mk_pte}: a fault or fork builds a PTE for an empty address. */
    public void build(Address address, Page page, int prot) {
        require(isEmpty(address));
        held.put(address, new Pte(page, prot, /* cont= */ false, /* dirty= */ false, /* written= */ false));
    }

    /** {@code move_ptes}: mremap carries a PTE to any address, aligned or not, even with {@code PTE_CONT}. */
    public void mremap(Address from, Address to) {
        require(isEmpty(to));
        held.put(to, required(held.remove(from)));
    }

    /** {@code pte_modify}: mprotect changes a PTE that it has cleared. */
    public void modify(Address address, int prot) {
        held.put(address, heldAt(address).withProt(prot));
    }

    /** {@code zap_present_ptes}, {@code try_to_unmap_one}: the PTE is dropped. Its dirty bit goes to the folio. */
    public void release(Address address) {
        required(held.remove(address));
    }

    // ---- Make

    /** {@code set_ptes}, for a PTE that does not become part of a folded block. */
    public void set(Address address) {
        held.put(address, heldAt(address).withCont(false)); // strip what clearBlock has left (pte_mknoncont)
        install(address);
    }

    /** {@code contpte_set_ptes}, {@code __contpte_try_fold}: a block gets {@code PTE_CONT}, if its PTEs allow that. */
    public void setBlock(Address address) {
        Pte sample = heldAt(address);
        for (Address member : blockOf(address)) {
            Page page = heldAt(member).page();
            require(page.block() == sample.page().block() && page.index() == member.index()); // aligned
            require(heldAt(member).prot() == sample.prot()); // uniform
            require(page.folio() == sample.page().folio()); // one folio, or clean() could lose a dirty bit
            held.put(member, heldAt(member).withCont(true));
            install(member);
        }
    }

    // ---- Changes in place, which keep page and size and so need no break

    /** {@code contpte_wrprotect_ptes}: changes one PTE, or a whole folded block. For a part, unfold first. */
    public void protect(Address address, int prot) {
        for (Address member : foldedWith(address)) {
            ptes.put(member, pteAt(member).withProt(prot));
        }
    }

    /** {@code contpte_clear_young_dirty_ptes}: {@code MADV_FREE} of one folio cleans the whole folded block. */
    public void clean(Address address) {
        int folio = pteAt(address).page().folio();
        for (Address member : foldedWith(address)) {
            Pte pte = pteAt(member);
            boolean hasDataToKeep = pte.written() && pte.page().folio() != folio; // only this folio's data may be lost
            ptes.put(member, pte.withDirty(false).withWritten(hasDataToKeep));
        }
    }

    // ---- Helpers of the steps above

    private void take(Address address) {
        held.put(address, required(ptes.remove(address)));
        unflushed.add(address);
    }

    private void install(Address address) {
        require(!unflushed.contains(address)); // flush first, or a TLB could hold both the old PTE and the new
        ptes.put(address, required(held.remove(address)));
    }

    /** {@code contpte_ptep_get}: a folded block is dirty if any of its PTEs is. */
    private boolean isDirty(Address address) {
        return foldedWith(address).stream().anyMatch(member -> pteAt(member).dirty());
    }

    private boolean fitsBlock(Address address, Pte folded) {
        return ptes.containsKey(address)
                && pteAt(address).cont()
                && pteAt(address).page().block() == folded.page().block()
                && pteAt(address).page().index() == address.index()
                && pteAt(address).prot() == folded.prot();
    }

    private boolean isEmpty(Address at) {
        return addresses.contains(at) && !ptes.containsKey(at) && !held.containsKey(at) && !unflushed.contains(at);
    }

    /** The whole block if the PTE has {@code PTE_CONT}, else only its own address. */
    private List<Address> foldedWith(Address address) {
        boolean cont = pteAt(address).cont();
        return blockOf(address).stream()
                .filter(member -> cont || member.equals(address))
                .toList();
    }

    private List<Address> blockOf(Address address) {
        return addresses.stream()
                .filter(member -> member.block() == address.block())
                .toList();
    }

    private Pte pteAt(Address address) {
        return required(ptes.get(address));
    }

    private Pte heldAt(Address address) {
        return required(held.get(address));
    }
}
