package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.checker.litmus.plan.Rmap.Address;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The orders in which {@code rmap_walk} can find the mappings of a folio. {@link Rmap} explores them if the walk ends
 * early, such as at a locked VMA, since only the mappings before that point are unmapped.
 *
 * <p>Linux sorts the VMAs by {@code vm_pgoff}, and VMAs with equal offsets by when they last changed. The model knows
 * neither the offset nor the time. So it assumes that the VMAs of one process come in the order of the folio's pages,
 * and that any process may be ahead of another. For example, if the parent maps a page in a locked VMA and the child
 * maps it in an unlocked VMA, there are two walks: the parent alone, and the child followed by the parent.
 *
 * @param visitsByProcess for each process, the VMAs that map the folio, up to the first VMA that ends the walk
 */
record WalkOrder(List<List<Visit>> visitsByProcess) {
    /** The addresses that the walk visits in one VMA. */
    private record Visit(PageRange vma, List<Address> addresses, boolean endsWalk) {}

    /** A VMA that the walk comes to, and whether the walk ends there. */
    record Stop(PageRange vma, boolean endsWalk) {}

    /** Groups the addresses that map a folio by process and by VMA. */
    static WalkOrder of(Machine m, List<Address> addresses, Predicate<Address> endsWalk) {
        List<List<Visit>> visitsByProcess = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            List<Address> addressesOfProcess = addresses.stream()
                    .filter(address -> address.mm().equals(mm))
                    .sorted(Comparator.comparingInt(address -> pfnAt(m, address)))
                    .toList();
            visitsByProcess.add(visits(m, addressesOfProcess, endsWalk));
        }
        return new WalkOrder(visitsByProcess);
    }

    /** The PFN that an address maps, as a key for sorting. */
    private static int pfnAt(Machine m, Address address) {
        Pfn page = m.mm(address.mm()).page(address.va());
        return page == null ? 0 : page.index();
    }

    /** Groups the addresses of one process by VMA, up to and including the address that ends the walk. */
    private static List<Visit> visits(Machine m, List<Address> addresses, Predicate<Address> endsWalk) {
        List<Visit> visits = new ArrayList<>();
        int next = 0;
        boolean hasEnded = false;
        while (next < addresses.size() && !hasEnded) {
            PageRange vma = PageRange.ofVma(
                    m, addresses.get(next).mm(), addresses.get(next).va());
            int first = next;
            while (next < addresses.size()
                    && !hasEnded
                    && addresses.get(next).va().isIn(vma.va(), vma.len())) {
                hasEnded = endsWalk.test(addresses.get(next));
                next++;
            }
            visits.add(new Visit(vma, addresses.subList(first, next), hasEnded));
        }
        return visits;
    }

    /** The VMAs, and whether each ends the walk. If two folios have equal lists, Linux walks both in the same order. */
    List<Stop> stops() {
        return visitsByProcess.stream()
                .flatMap(List::stream)
                .map(visit -> new Stop(visit.vma(), visit.endsWalk()))
                .toList();
    }

    /**
     * Returns each possible walk as a list of addresses. A walk first visits any number of VMAs of the other processes.
     * It then goes through one process, up to the address that ends the walk.
     *
     * @param isLarge whether the folio is large. If not, two walks count as one if they visit the same addresses in the
     *     other processes
     */
    List<List<Address>> possibleWalks(boolean isLarge) {
        Map<Set<Address>, List<Address>> distinct = new LinkedHashMap<>();
        for (List<Visit> endingProcess : visitsByProcess) {
            if (endingProcess.stream().anyMatch(Visit::endsWalk)) {
                for (List<Address> beginning : possibleBeginnings(endingProcess)) {
                    List<Address> walk = followedBy(beginning, endingProcess);
                    distinct.putIfAbsent(Set.copyOf(isLarge ? walk : beginning), walk);
                }
            }
        }
        return List.copyOf(distinct.values());
    }

    /**
     * Lists the possible beginnings of a walk, before it comes to {@code endingProcess}. A beginning has the addresses
     * of the first few VMAs of each other process, in every combination.
     */
    private List<List<Address>> possibleBeginnings(List<Visit> endingProcess) {
        List<List<Address>> beginnings = List.of(List.of());
        for (List<Visit> other : visitsByProcess) {
            if (other.equals(endingProcess)) {
                continue;
            }
            List<Visit> visitsBeforeEnd =
                    other.stream().filter(visit -> !visit.endsWalk()).toList();
            List<List<Address>> longer = new ArrayList<>(beginnings);
            for (int count = 1; count <= visitsBeforeEnd.size(); count++) {
                for (List<Address> beginning : beginnings) {
                    longer.add(followedBy(beginning, visitsBeforeEnd.subList(0, count)));
                }
            }
            beginnings = longer;
        }
        return beginnings;
    }

    private static List<Address> followedBy(List<Address> beginning, List<Visit> visits) {
        List<Address> walk = new ArrayList<>(beginning);
        visits.forEach(visit -> walk.addAll(visit.addresses()));
        return walk;
    }
}
