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
 * Finds a folio's PTEs and migration entries as {@code rmap_walk} does, and builds {@link Plan}s that visit them. It
 * holds only a range of PFNs, so it still covers the same pages after a split.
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
     * Linux 7.3 goes by {@link #isShared}. Linux 6.12 only estimates: by more mappings than pages, or several of the
     * first.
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

    boolean isPartlyMapped(Machine m) {
        return m.mappingsOfFolio(head) > 0 && m.pagesOf(head).stream().anyMatch(page -> m.mappings(page) == 0);
    }

    /**
     * Linux queues a folio that is marked as partly mapped. Migration sets that mark as it unmaps PTE by PTE, and the
     * new folio inherits it. The model records no migrations, but only they bring a folio to node 1, so a PTE-mapped
     * folio there counts as marked.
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

    /** Reclaim stops discarding a lazyfree folio that is dirty, mlocked or pinned, or at a PTE that is not present. */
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

    Plan walk(BiFunction<MmId, Va, Plan> plan) {
        return withState(m -> visit(addresses(m), plan));
    }

    /** As {@link #walk}, but ends at the first locked VMA, as {@code try_to_unmap_one} does. */
    Plan walkUntilLocked(BiFunction<MmId, Va, Plan> plan) {
        return walkUntil(Rmap::isLocked, plan);
    }

    /**
     * Stops after the first address for which {@code endsWalk} holds, so it explores every order of
     * {@link RmapWalkOrders}.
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
            // The key gives the same order to all folios of one system call that have the same VMAs.
            return hiddenChoice(orders.key(), walks);
        });
    }

    private Plan visit(List<Address> addresses, BiFunction<MmId, Va, Plan> plan) {
        return forEach(
                _ -> addresses,
                address -> withState(m -> mapsFolio(m, address.mm(), address.va())
                        ? plan.apply(address.mm(), address.va())
                        : DO_NOTHING));
    }

    /** Looks the addresses up anew, so that a repetition finds mappings that fork or mremap has added meanwhile. */
    Plan atFirstPossibleAddress(BiFunction<MmId, Va, Plan> plan) {
        return withState(m -> firstThatCanRun(addresses(m).stream()
                .map(address -> plan.apply(address.mm(), address.va()))
                .toArray(Plan[]::new)));
    }
}
