package dev.pagetwin.spec.core;

import static dev.pagetwin.spec.core.StepDisabled.require;
import static dev.pagetwin.spec.core.StepDisabled.required;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The core specification of contpte on arm64, as in Linux 6.12. If the PTEs of an aligned block have {@code PTE_CONT}, a
 * TLB may hold the block as one entry, and hardware may use any of its PTEs for any of its pages. So the kernel changes
 * such a block only as a whole, and replaces a valid PTE in three steps: <b>break</b>, <b>flush</b>, <b>make</b>.
 *
 * <p>A fold is {@code clear} of each PTE, {@code flush}, {@code setBlock}. An unfold is {@code clearBlock},
 * {@code flush}, {@code set} of each PTE. Hardware may act between any two steps. A step cannot happen now if a
 * {@code require} is false, or a {@code required} value is missing. The young bit is kept like the dirty bit, so one
 * bit stands for either. Left out: lockless readers, permissions in the TLB, and CPUs that need no flush (BBML3).
 *
 * @param addresses the pages of all address spaces. This never changes
 * @param ptes the valid PTEs
 * @param held the PTEs that the kernel has cleared or built, and has neither set nor released yet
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

    /** A physical page, numbered in the same way, and the folio that it belongs to. */
    public record Page(int folio, int block, int index) {}

    /**
     * @param prot one number for the permissions and the memory type
     * @param written whether a store has reached this page. This is ghost state for the invariants, not a bit of a PTE
     */
    public record Pte(Page page, int prot, boolean cont, boolean dirty, boolean written) {
        Pte withProt(int value) {
            return new Pte(page, value, cont, dirty, written);
        }

        Pte withCont(boolean value) {
            return new Pte(page, prot, value, dirty, written);
        }

        Pte withState(boolean isDirty, boolean isWritten) {
            return new Pte(page, prot, cont, isDirty, isWritten);
        }
    }

    /** A copy of the PTE at an address. With {@code cont} it translates the whole block. */
    public record TlbEntry(Address address, Page page, boolean cont) {
        boolean covers(Address other) {
            return address.equals(other) || cont && address.block() == other.block();
        }

        boolean conflictsWith(TlbEntry other) {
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

    /** A store dirties its own PTE, or any other of its folded block. {@code ptep_set_access_flags} acts alike. */
    public void store(Address address, Address marked) {
        require(foldedWith(address).contains(marked));
        ptes.put(address, pteAt(address).withState(pteAt(address).dirty(), true));
        ptes.put(marked, pteAt(marked).withState(true, pteAt(marked).written()));
    }

    // ---- Break and flush

    /** {@code __ptep_get_and_clear}: zap, exit, reclaim, mremap or a fold takes one PTE. An unfold must come first. */
    public void clear(Address address) {
        require(!pteAt(address).cont()); // unfold: contpte_try_unfold
        take(address);
    }

    /** {@code contpte_convert}, {@code get_and_clear_full_ptes}: the kernel takes a whole folded block. */
    public void clearBlock(Address address) {
        require(pteAt(address).cont());
        boolean dirty = isDirty(address);
        for (Address each : blockOf(address)) {
            take(each);
            held.put(each, heldAt(each).withState(dirty, heldAt(each).written())); // gather: pte_mkdirty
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
        held.put(address, new Pte(page, prot, false, false, false));
    }

    /** {@code move_ptes}: mremap carries a PTE, as it was read, to any other address, aligned or not. */
    public void mremap(Address from, Address to) {
        require(isEmpty(to));
        held.put(to, required(held.remove(from)));
    }

    /** {@code pte_modify}: mprotect changes a PTE that it has cleared. */
    public void modify(Address address, int prot) {
        held.put(address, heldAt(address).withProt(prot));
    }

    /** {@code zap_present_ptes}, {@code try_to_unmap_one}: the PTE is not set again. Its dirty bit is core mm's now. */
    public void release(Address address) {
        required(held.remove(address));
    }

    // ---- Make

    /** {@code set_ptes}, for a PTE that does not become part of a folded block. */
    public void set(Address address) {
        held.put(address, heldAt(address).withCont(false)); // strip: pte_mknoncont
        install(address);
    }

    /** {@code contpte_set_ptes}, {@code __contpte_try_fold}: a block gets {@code PTE_CONT}, if its PTEs allow that. */
    public void setBlock(Address address) {
        Pte first = heldAt(address);
        for (Address each : blockOf(address)) {
            Page page = heldAt(each).page();
            require(page.block() == first.page().block() && page.index() == each.index()); // aligned
            require(heldAt(each).prot() == first.prot()); // uniform
            require(page.folio() == first.page().folio()); // one folio, or clean would lose a store
            held.put(each, heldAt(each).withCont(true));
            install(each);
        }
    }

    // ---- Changes in place, which keep page and size and so need no break

    /** {@code contpte_wrprotect_ptes}: changes one PTE or a whole folded block. For a part, an unfold comes first. */
    public void protect(Address address, int prot) {
        for (Address each : foldedWith(address)) {
            ptes.put(each, pteAt(each).withProt(prot));
        }
    }

    /** {@code contpte_clear_young_dirty_ptes}: core mm gives up a folio's stores, and the whole block becomes clean. */
    public void clean(Address address) {
        int folio = pteAt(address).page().folio();
        for (Address each : foldedWith(address)) {
            Pte pte = pteAt(each);
            ptes.put(each, pte.withState(false, pte.written() && pte.page().folio() != folio));
        }
    }

    // ---- Helpers of the steps above

    private void take(Address address) {
        held.put(address, required(ptes.remove(address)));
        unflushed.add(address);
    }

    private void install(Address address) {
        require(!unflushed.contains(address)); // flush: break before make
        ptes.put(address, required(held.remove(address)));
    }

    /** {@code contpte_ptep_get}: a folded block is dirty if any of its PTEs is. */
    private boolean isDirty(Address address) {
        return foldedWith(address).stream().anyMatch(each -> pteAt(each).dirty());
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
                .filter(each -> cont || each.equals(address))
                .toList();
    }

    private List<Address> blockOf(Address address) {
        return addresses.stream()
                .filter(each -> each.block() == address.block())
                .toList();
    }

    private Pte pteAt(Address address) {
        return required(ptes.get(address));
    }

    private Pte heldAt(Address address) {
        return required(held.get(address));
    }
}
