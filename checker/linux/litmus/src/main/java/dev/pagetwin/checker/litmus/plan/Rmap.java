package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.hiddenChoice;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

/**
 * The reverse mapping of one folio: finds the PTEs and migration entries of its pages, as {@code rmap_walk} does, and
 * builds {@link Plan}s that visit them. The record holds only a range of PFNs, so it still covers the same pages
 * after the folio has been split.
 *
 * @param head the folio's first PFN
 * @param pages the number of its pages
 */
record Rmap(Pfn head, int pages) {
    /** A virtual page of a process. */
    record Address(MmId mm, Va va) {}

    static Rmap of(Machine m, Pfn page) {
        return new Rmap(m.head(page), m.pagesOf(page).size());
    }

    /** Every address at which a page of the folio is mapped, or has a migration entry. */
    List<Address> addresses(Machine m) {
        List<Address> addresses = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (mapsFolio(m, mm, va)) {
                    addresses.add(new Address(mm, va));
                }
            }
        }
        return addresses;
    }

    /** The number of the first virtual page that maps the folio; 0 if there is none. */
    int firstAddress(Machine m) {
        return addresses(m).stream()
                .mapToInt(address -> address.va().index())
                .findFirst()
                .orElse(0);
    }

    private boolean mapsFolio(Machine m, MmId mm, Va va) {
        Pfn page = m.alive(mm) ? m.mm(mm).page(va) : null;
        return page != null && page.index() >= head.index() && page.index() < head.index() + pages;
    }

    /** Whether several processes map the folio, or it has more mappings than pages. */
    boolean isShared(Machine m) {
        List<Address> addresses = addresses(m);
        return addresses.size() > pages
                || addresses.stream().map(Address::mm).distinct().count() > 1;
    }

    /**
     * Runs one of two plans, depending on whether the kernel considers the folio shared. Linux 6.12 only estimates that
     * from the first page.
     */
    Plan ifSeemsShared(Plan shared, Plan exclusive) {
        return given(m -> {
            Plan older = addresses(m).size() > pages || m.mappings(head) > 1 ? shared : exclusive;
            Plan recent = isShared(m) ? shared : exclusive;
            return older == recent ? recent : Plans.byRelease(older, recent);
        });
    }

    boolean isPartlyMapped(Machine m) {
        return m.mappingsOfFolio(head) > 0 && m.pagesOf(head).stream().anyMatch(page -> m.mappings(page) == 0);
    }

    /**
     * Whether Linux has marked the folio as partly mapped, which queues it for a deferred split. A PTE-mapped folio on
     * node 1 has that mark too, even if it is fully mapped. The reason is that only migration brings a folio to node 1.
     * Migration unmaps the folio PTE by PTE, which sets the mark, and the new folio inherits it.
     */
    boolean isQueuedForSplit(Machine m) {
        boolean wasUnmappedByPtes = Allocation.nodeOf(m, head) != 0
                && addresses(m).stream().noneMatch(address -> m.mm(address.mm()).pmdMapped(address.va()));
        return isPartlyMapped(m) || wasUnmappedByPtes;
    }

    /** Whether locked VMAs map all of the folio. A large folio that lies only partly in one is not mlocked. */
    boolean isMlocked(Machine m) {
        return addresses(m).stream().filter(address -> isLocked(m, address)).count() >= pages;
    }

    private static boolean isLocked(Machine m, Address address) {
        Vma vma = m.mm(address.mm()).vmas().get(address.va());
        return vma != null && vma.locked();
    }

    /** Whether reclaim, while it discards a lazyfree folio, gives up when it reaches this address. */
    boolean stopsDiscard(Machine m, Address address) {
        Pte.Present pte = m.mm(address.mm()).present(address.va());
        return pte == null
                || pte.dirty()
                || isLocked(m, address)
                || m.folio(head).dirty()
                || m.pinsOfFolio(head) > 0;
    }

    boolean hasDirtyPte(Machine m) {
        return m.mms().keys().stream().anyMatch(mm -> m.anyPteDirty(mm, head));
    }

    boolean hasMigrationEntries(Machine m) {
        return addresses(m).stream().anyMatch(address -> m.mm(address.mm()).migration(address.va()) != null);
    }

    /** Runs a plan once at each address. */
    Plan walk(BiFunction<MmId, Va, Plan> plan) {
        return given(m -> visit(addresses(m), plan));
    }

    /** As {@link #walk}, but ends at the first locked VMA, as {@code try_to_unmap_one} does. */
    Plan walkUntilLocked(BiFunction<MmId, Va, Plan> plan) {
        return walkUntil(Rmap::isLocked, plan);
    }

    /**
     * As {@link #walk}, but stops after the first address for which {@code ends} holds. The order of the walk then
     * matters, so the plan explores every order that {@link WalkOrder} allows.
     */
    Plan walkUntil(BiPredicate<Machine, Address> ends, BiFunction<MmId, Va, Plan> plan) {
        return given(m -> {
            List<Address> addresses = addresses(m);
            if (addresses.stream().noneMatch(address -> ends.test(m, address))) {
                return visit(addresses, plan);
            }
            WalkOrder order = WalkOrder.of(m, addresses, address -> ends.test(m, address));
            boolean isLarge = pages > 1;
            List<Plan> walks = order.walks(isLarge).stream()
                    .map(walk -> visit(walk, plan))
                    .toList();
            // Linux picks the order by state that the model lacks. The key makes folios in the same VMAs share one
            // pick.
            return hiddenChoice(List.of(order.vmas(), isLarge), walks);
        });
    }

    /** Runs a plan at each of the addresses that still maps the folio when its turn comes. */
    private Plan visit(List<Address> addresses, BiFunction<MmId, Va, Plan> plan) {
        return forEach(
                now -> addresses,
                address -> given(
                        m -> mapsFolio(m, address.mm(), address.va()) ? plan.apply(address.mm(), address.va()) : DONE));
    }

    /**
     * Runs a plan at the first address where it can run. The addresses are looked up anew each time, so repeating this
     * plan also finds the mappings that fork or mremap adds meanwhile.
     */
    Plan atFirst(BiFunction<MmId, Va, Plan> plan) {
        return given(m -> first(addresses(m).stream()
                .map(address -> plan.apply(address.mm(), address.va()))
                .toArray(Plan[]::new)));
    }
}
