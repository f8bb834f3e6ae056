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
 * Lists the orders in which {@code rmap_walk} can find the mappings of a folio. The order matters if the walk ends
 * early, such as at a locked VMA, because the mappings after that point stay mapped. {@link Rmap} then tries each
 * order.
 *
 * <p>Linux sorts the VMAs by {@code vm_pgoff}, and VMAs with equal offsets by when they last changed. The model knows
 * neither the offset nor the time. So it assumes that the VMAs of one process come in the order of the folio's pages,
 * and that the processes may come in any order.
 *
 * <p>For example, a parent maps a page in a locked VMA, and its child maps the page in an unlocked VMA. One walk visits
 * the parent and ends there. The other walk visits the child first, and then ends at the parent.
 *
 * @param visitsByProcess for each process, the VMAs that map the folio, up to and including the first that ends the
 *     walk
 */
record WalkOrder(List<List<Visit>> visitsByProcess) {
    /** The addresses that the walk visits in one VMA, and whether the last of them ends the walk. */
    private record Visit(PageRange vma, List<Address> addresses, boolean endsWalk) {}

    /** A {@code Visit} without its addresses, so that it can be equal for different folios in the same VMA. */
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
        // Each round collects the consecutive addresses that lie in one VMA.
        while (next < addresses.size() && !hasEnded) {
            Address firstInVma = addresses.get(next);
            PageRange vma = PageRange.ofVma(m, firstInVma.mm(), firstInVma.va());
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
     * Returns each possible walk as a list of addresses. Any process that has an address that ends the walk may be the
     * <em>ending process</em>. The walk begins with some VMAs of the other processes, or with none. It then goes
     * through the ending process, up to that address.
     *
     * @param isLarge whether the folio is large. For a large folio, two walks are duplicates if they visit the same
     *     addresses. For a small folio, it is enough that they visit the same addresses before the ending process
     */
    List<List<Address>> possibleWalks(boolean isLarge) {
        Map<Set<Address>, List<Address>> distinct = new LinkedHashMap<>();
        for (List<Visit> endingProcess : visitsByProcess) {
            if (endingProcess.stream().anyMatch(Visit::endsWalk)) {
                for (List<Address> beginning : possibleBeginnings(endingProcess)) {
                    List<Address> walk = followedBy(beginning, endingProcess);
                    Set<Address> keyOfDuplicates = Set.copyOf(isLarge ? walk : beginning);
                    distinct.putIfAbsent(keyOfDuplicates, walk);
                }
            }
        }
        return List.copyOf(distinct.values());
    }

    /**
     * Lists what a walk may visit before it comes to {@code endingProcess}: the first few VMAs of each other process,
     * in every combination. For example, if one other process has the VMAs a and b, and another has c, the beginnings
     * are [], [a], [a, b], [c], [a, c] and [a, b, c].
     */
    private List<List<Address>> possibleBeginnings(List<Visit> endingProcess) {
        List<List<Address>> beginnings = List.of(List.of());
        for (List<Visit> other : visitsByProcess) {
            if (other.equals(endingProcess)) {
                continue;
            }
            List<Visit> visitsBeforeEnd =
                    other.stream().filter(visit -> !visit.endsWalk()).toList();
            // Keep each beginning so far, and also extend it by the first 1, 2, ... VMAs of this process.
            List<List<Address>> extended = new ArrayList<>(beginnings);
            for (int count = 1; count <= visitsBeforeEnd.size(); count++) {
                for (List<Address> beginning : beginnings) {
                    extended.add(followedBy(beginning, visitsBeforeEnd.subList(0, count)));
                }
            }
            beginnings = extended;
        }
        return beginnings;
    }

    private static List<Address> followedBy(List<Address> beginning, List<Visit> visits) {
        List<Address> walk = new ArrayList<>(beginning);
        visits.forEach(visit -> walk.addAll(visit.addresses()));
        return walk;
    }
}
