package dev.pagetwin.spec.core;

import static dev.pagetwin.spec.core.StepDisabled.require;
import static dev.pagetwin.spec.core.StepDisabled.required;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The core specification of contpte on arm64, as in Linux 6.12. An aligned block of PTEs is <b>folded</b> if they all
 * have {@code PTE_CONT}. A TLB may then cache the block as one entry, and hardware may use any of its PTEs for any of
 * its pages. So to fold or unfold a block, the kernel must clear all its PTEs (<b>break</b>), flush the TLB, and only
 * then set the new PTEs (<b>make</b>). Meanwhile it <b>holds</b> their values in local variables: the map {@code held}.
 *
 * <p>For example, with a block of two PTEs a and b, {@code clear(a), clear(b), flush(a), flush(b), setBlock(a)} folds
 * the block. {@code clearBlock(a), flush(a), flush(b), set(a), set(b)} unfolds it again.
 *
 * <p>Each public {@code void} method is an atomic step, and steps may run in any order. If a {@code require} is false,
 * or a {@code required} value is null, the step does not happen, and its changes so far are discarded. The comment of a
 * kernel step begins with the Linux functions that it models.
 *
 * <p>Not modelled: the young bit, which works just like the dirty bit; lockless readers; accesses through a stale TLB
 * entry; and CPUs that can fold without a flush (BBML3).
 *
 * @param addresses the virtual pages of all address spaces. This never changes
 * @param ptes the valid PTEs
 * @param held the PTE values that the kernel holds. It has cleared or built them, and has yet to set or release them
 * @param unflushed the addresses whose PTE the kernel has cleared since it last flushed them
 * @param tlb the entries in the TLBs of all CPUs and devices
 */
public record ContpteBlocks(
        Set<Address> addresses,
        Map<Address, Pte> ptes,
        Map<Address, Pte> held,
        Set<Address> unflushed,
        Set<TlbEntry> tlb) {

    /** A virtual page. With 16 PTEs in a block ({@code CONT_PTES}), page number 35 has block 2 and index 3. */
    public record Address(int block, int index) {}

    /** A physical page: the folio that it belongs to, and its PFN as a block and an index, as in {@link Address}. */
    public record Page(int folio, int block, int index) {}

    /** {@code written} is no real bit: it records a store to the page, for which another PTE may have got dirty. */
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

        /** Whether this entry covers the other's address, but differs from it in size or in the memory that it maps. */
        boolean conflictsWith(TlbEntry other) {
            // Two entries of a folded block may copy different PTEs, so only their physical blocks must be equal.
            boolean mapsAlike = cont ? page.block() == other.page().block() : page.equals(other.page());
            return covers(other.address()) && (cont != other.cont() || !mapsAlike);
        }
    }

    // ---- The invariants, which hold after every step

    /** In a folded block, all PTEs are valid and agree, so it does not matter which of them hardware reads. */
    public boolean blocksAreConsistent() {
        return ptes.keySet().stream()
                .filter(address -> pteAt(address).cont())
                .allMatch(address -> blockOf(address).stream().allMatch(other -> fitsBlock(other, pteAt(address))));
    }

    /** TLB entries for one address agree in size and page, or the CPU may abort. Each pair is tried in both orders. */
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

    /** A store to {@code address}. In a folded block, hardware may pick any of the PTEs as {@code dirtied}. */
    public void store(Address address, Address dirtied) {
        require(foldedWith(address).contains(dirtied));
        ptes.put(address, pteAt(address).withWritten(true));
        ptes.put(dirtied, pteAt(dirtied).withDirty(true));
    }

    // ---- Break and flush

    /** {@code __ptep_get_and_clear}: clears one PTE that is not folded, for zap, exit, reclaim, mremap or a fold. */
    public void clear(Address address) {
        require(!pteAt(address).cont()); // unfold first (contpte_try_unfold), or the block would have a hole
        take(address);
    }

    /** {@code contpte_convert}, {@code get_and_clear_full_ptes}: clears all PTEs of a folded block. */
    public void clearBlock(Address address) {
        require(pteAt(address).cont());
        boolean dirty = isDirty(address);
        for (Address member : blockOf(address)) {
            take(member);
            held.put(member, heldAt(member).withDirty(dirty)); // it is unknown which page was written: dirty them all
        }
    }

    /** {@code __flush_tlb_range}, for one page: removes every TLB entry that covers the page, whatever its size. */
    public void flush(Address address) {
        tlb.removeIf(entry -> entry.covers(address));
        unflushed.remove(address);
    }

    // ---- What generic mm code, which knows nothing of PTE_CONT, does with a PTE that it holds

    /** {@code mk_pte}: a fault or fork builds a PTE for an empty address. */
    public void build(Address address, Page page, int prot) {
        require(isEmpty(address));
        held.put(address, new Pte(page, prot, /* cont= */ false, /* dirty= */ false, /* written= */ false));
    }

    /** {@code move_ptes}: mremap moves a held PTE to any address. To move part of a folded block, unfold it first. */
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
        held.put(address, heldAt(address).withCont(false)); // strip PTE_CONT, which clearBlock has left (pte_mknoncont)
        install(address);
    }

    /** {@code contpte_set_ptes}, {@code __contpte_try_fold}: a block gets {@code PTE_CONT}, if its PTEs allow that. */
    public void setBlock(Address address) {
        Pte sample = heldAt(address);
        for (Address member : blockOf(address)) {
            Page page = heldAt(member).page();
            require(page.block() == sample.page().block() && page.index() == member.index()); // aligned, in order
            require(heldAt(member).prot() == sample.prot()); // the same permissions and memory type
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

    /** {@code contpte_clear_young_dirty_ptes}: {@code MADV_FREE} gives up one folio, but cleans the whole block. */
    public void clean(Address address) {
        int folio = pteAt(address).page().folio();
        for (Address member : foldedWith(address)) {
            Pte pte = pteAt(member);
            boolean hasDataToKeep = pte.written() && pte.page().folio() != folio; // only this folio's data may go
            ptes.put(member, pte.withDirty(false).withWritten(hasDataToKeep));
        }
    }

    // ---- Helpers of the steps above

    private void take(Address address) { // clears the PTE, and holds its value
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

    private boolean fitsBlock(Address address, Pte folded) { // whether this PTE can share a block with the folded one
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
