package dev.pagetwin.checker.model.proof;

import static java.util.Objects.requireNonNull;

import dev.pagetwin.spec.core.ContpteBlocks;
import dev.pagetwin.spec.core.ContpteBlocks.Address;
import dev.pagetwin.spec.core.ContpteBlocks.Pte;
import dev.pagetwin.spec.core.ContpteBlocks.TlbEntry;

/** The lemmas of {@link ContpteBlocks}. Together with them, the invariants are inductive. */
final class ContpteBlocksLemmas {
    private ContpteBlocksLemmas() {}

    static boolean anAddressHasOneState(ContpteBlocks core) {
        return core.held().keySet().stream().allMatch(core.addresses()::contains)
                && core.ptes().keySet().stream()
                        .allMatch(address -> core.addresses().contains(address)
                                && !core.held().containsKey(address)
                                && !core.unflushed().contains(address));
    }

    /** With this lemma, cleaning a block loses no store to another folio. */
    static boolean aBlockMapsOneFolio(ContpteBlocks core) {
        return core.ptes().entrySet().stream()
                .filter(first -> first.getValue().cont())
                .allMatch(first -> core.ptes().entrySet().stream()
                        .filter(other ->
                                other.getKey().block() == first.getKey().block())
                        .allMatch(other -> other.getValue().page().folio()
                                == first.getValue().page().folio()));
    }

    /** An entry is a copy of its PTE, or else the kernel owes a flush for each address that it covers. */
    static boolean aStaleEntryAwaitsItsFlush(ContpteBlocks core) {
        return core.tlb().stream()
                .allMatch(entry -> core.addresses().contains(entry.address())
                        && (isCurrent(core, entry)
                                || core.addresses().stream()
                                        .filter(address -> covers(entry, address))
                                        .allMatch(core.unflushed()::contains)));
    }

    private static boolean isCurrent(ContpteBlocks core, TlbEntry entry) {
        return core.ptes().containsKey(entry.address())
                && pteAt(core, entry.address()).page().equals(entry.page())
                && pteAt(core, entry.address()).cont() == entry.cont();
    }

    private static boolean covers(TlbEntry entry, Address address) {
        return entry.address().equals(address)
                || entry.cont() && entry.address().block() == address.block();
    }

    private static Pte pteAt(ContpteBlocks core, Address address) {
        return requireNonNull(core.ptes().get(address));
    }
}
