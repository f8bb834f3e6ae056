package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.hiddenChoice;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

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
 * <p>A plan says which operations of the specification Linux runs, and in what order. If a plan has alternatives, a
 * test explores each of them. {@link Plans} has the combinators. {@code m} is always the state of the model.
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
    int firstMappedPageIndex(Machine m) {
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
     * Runs one of two plans, depending on whether the kernel considers the folio shared. Linux 7.3 goes by
     * {@link #isShared}. Linux 6.12 only estimates: the folio seems shared if it has more mappings than pages, or if
     * its first page has several mappings.
     */
    Plan chooseBySharing(Plan shared, Plan exclusive) {
        return withState(m -> {
            boolean isSharedOn612 = addresses(m).size() > pages || m.mappings(head) > 1;
            boolean isSharedOn73 = isShared(m);
            Plan onLinux612 = isSharedOn612 ? shared : exclusive;
            Plan onLinux73 = isSharedOn73 ? shared : exclusive;
            // onLinux612Or73() makes the test explore both versions of Linux, which is needless if their plans agree.
            boolean isSamePlan = onLinux612 == onLinux73;
            return isSamePlan ? onLinux73 : Plans.onLinux612Or73(onLinux612, onLinux73);
        });
    }

    /** Whether some pages of the folio are mapped and others are not. */
    boolean isPartlyMapped(Machine m) {
        return m.mappingsOfFolio(head) > 0 && m.pagesOf(head).stream().anyMatch(page -> m.mappings(page) == 0);
    }

    /**
     * Whether Linux has marked the folio as partly mapped, which queues it for a deferred split.
     *
     * <p>A fully mapped folio can have that mark too. Migration unmaps the old folio PTE by PTE, which sets the mark,
     * and the new folio inherits it. The model does not record migrations. But in a test, only migration brings a folio
     * to NUMA node 1. So a folio on node 1 that is mapped by PTEs counts as marked.
     */
    boolean isQueuedForSplit(Machine m) {
        boolean wasMigratedPteByPte = Allocation.nodeOf(m, head) != 0
                && addresses(m).stream().noneMatch(address -> m.mm(address.mm()).pmdMapped(address.va()));
        return isPartlyMapped(m) || wasMigratedPteByPte;
    }

    /** Whether the folio counts as mlocked: it has at least as many mappings in locked VMAs as it has pages. */
    boolean isMlocked(Machine m) {
        return addresses(m).stream().filter(address -> isLocked(m, address)).count() >= pages;
    }

    private static boolean isLocked(Machine m, Address address) {
        Vma vma = m.mm(address.mm()).vmas().get(address.va());
        return vma != null && vma.locked();
    }

    /**
     * Whether reclaim gives up at this address while it discards a lazyfree ({@code MADV_FREE}) folio. Reclaim gives up
     * if the data is still needed, because it is dirty, mlocked or pinned, or if the address has no present PTE.
     */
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
        return withState(m -> visit(addresses(m), plan));
    }

    /** As {@link #walk}, but ends at the first locked VMA, as {@code try_to_unmap_one} does. */
    Plan walkUntilLocked(BiFunction<MmId, Va, Plan> plan) {
        return walkUntil(Rmap::isLocked, plan);
    }

    /**
     * As {@link #walk}, but stops after the first address for which {@code endsWalk} holds. The order of the walk then
     * matters, so the plan explores every order that {@link RmapWalkOrders} allows.
     */
    Plan walkUntil(BiPredicate<Machine, Address> endsWalk, BiFunction<MmId, Va, Plan> plan) {
        return withState(m -> {
            List<Address> addresses = addresses(m);
            if (addresses.stream().noneMatch(address -> endsWalk.test(m, address))) {
                return visit(addresses, plan);
            }
            boolean isLarge = pages > 1;
            RmapWalkOrders orders = RmapWalkOrders.of(m, addresses, address -> endsWalk.test(m, address), isLarge);
            List<Plan> walks = orders.possibleWalks().stream()
                    .map(walk -> visit(walk, plan))
                    .toList();
            // The order depends on kernel state that the model lacks, so hiddenChoice explores each possible walk. If a
            // system call visits several folios that have the same VMAs, the key gives them all the same order.
            return hiddenChoice(orders.key(), walks);
        });
    }

    /** Runs a plan at each of the addresses that still maps the folio when its turn comes. */
    private Plan visit(List<Address> addresses, BiFunction<MmId, Va, Plan> plan) {
        return forEach(
                _ -> addresses,
                address -> withState(m -> mapsFolio(m, address.mm(), address.va())
                        ? plan.apply(address.mm(), address.va())
                        : DO_NOTHING));
    }

    /**
     * Runs a plan at the first address where the current state allows that. The addresses are looked up anew each time.
     * So a caller that repeats this also finds the mappings that fork or mremap has added meanwhile.
     */
    Plan atFirstPossibleAddress(BiFunction<MmId, Va, Plan> plan) {
        return withState(m -> firstThatCanRun(addresses(m).stream()
                .map(address -> plan.apply(address.mm(), address.va()))
                .toArray(Plan[]::new)));
    }
}
