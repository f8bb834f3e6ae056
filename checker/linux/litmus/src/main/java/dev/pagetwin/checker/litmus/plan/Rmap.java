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
 * The PTEs and migration entries of a folio's pages, as {@code rmap_walk} finds them. The pages stay the same after a
 * split.
 */
record Rmap(Pfn head, int pages) {
    record Address(MmId mm, Va va) {}

    static Rmap of(Machine m, Pfn page) {
        return new Rmap(m.head(page), m.pagesOf(page).size());
    }

    List<Address> addresses(Machine m) {
        List<Address> addresses = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (isAt(m, mm, va)) {
                    addresses.add(new Address(mm, va));
                }
            }
        }
        return addresses;
    }

    /** The number of the first virtual page that maps the folio; 0 if there is none. */
    int firstAddress(Machine m) {
        return addresses(m).stream().mapToInt(at -> at.va().index()).findFirst().orElse(0);
    }

    private boolean isAt(Machine m, MmId mm, Va va) {
        Pfn page = m.alive(mm) ? m.mm(mm).page(va) : null;
        return page != null && page.index() >= head.index() && page.index() < head.index() + pages;
    }

    boolean isShared(Machine m) {
        List<Address> addresses = addresses(m);
        return addresses.size() > pages
                || addresses.stream().map(Address::mm).distinct().count() > 1;
    }

    /**
     * One of two plans, by whether the kernel takes the folio for shared. Linux 6.12 only estimates that, from the
     * first page.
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
     * Whether Linux has marked the folio as partly mapped. Only migration brings a folio to node 1. It unmaps PTE by
     * PTE, which sets the mark, and the copy inherits that.
     */
    boolean isQueuedForSplit(Machine m) {
        boolean wasUnmappedByPtes = Allocation.nodeOf(m, head) != 0
                && addresses(m).stream().noneMatch(at -> m.mm(at.mm()).pmdMapped(at.va()));
        return isPartlyMapped(m) || wasUnmappedByPtes;
    }

    /** A large folio that lies only partly in a locked VMA is not mlocked. */
    boolean isMlocked(Machine m) {
        return addresses(m).stream().filter(at -> isLocked(m, at)).count() >= pages;
    }

    private static boolean isLocked(Machine m, Address at) {
        Vma vma = m.mm(at.mm()).vmas().get(at.va());
        return vma != null && vma.locked();
    }

    /** Whether reclaim gives up at this address on discarding the folio. */
    boolean stopsDiscard(Machine m, Address at) {
        Pte.Present pte = m.mm(at.mm()).present(at.va());
        return pte == null || pte.dirty() || isLocked(m, at) || m.folio(head).dirty() || m.pinsOfFolio(head) > 0;
    }

    boolean hasDirtyPte(Machine m) {
        return m.mms().keys().stream().anyMatch(mm -> m.anyPteDirty(mm, head));
    }

    boolean hasMigrationEntries(Machine m) {
        return addresses(m).stream().anyMatch(at -> m.mm(at.mm()).migration(at.va()) != null);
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
     * As {@link #walk}, up to and including the first address that ends the walk. Which that is depends on the
     * {@link WalkOrder}.
     */
    Plan walkUntil(BiPredicate<Machine, Address> ends, BiFunction<MmId, Va, Plan> plan) {
        return given(m -> {
            List<Address> addresses = addresses(m);
            if (addresses.stream().noneMatch(at -> ends.test(m, at))) {
                return visit(addresses, plan);
            }
            WalkOrder order = WalkOrder.of(m, addresses, at -> ends.test(m, at));
            List<Plan> walks = order.walks(pages > 1).stream()
                    .map(walk -> visit(walk, plan))
                    .toList();
            return hiddenChoice(List.of(order.vmas(), pages > 1), walks);
        });
    }

    private Plan visit(List<Address> addresses, BiFunction<MmId, Va, Plan> plan) {
        return forEach(
                now -> addresses, at -> given(m -> isAt(m, at.mm(), at.va()) ? plan.apply(at.mm(), at.va()) : DONE));
    }

    /**
     * Runs a plan at the first address where it is enabled. Repeated, this also finds what fork or mremap adds
     * meanwhile.
     */
    Plan atFirst(BiFunction<MmId, Va, Plan> plan) {
        return given(m -> first(
                addresses(m).stream().map(at -> plan.apply(at.mm(), at.va())).toArray(Plan[]::new)));
    }
}
