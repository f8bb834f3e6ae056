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
 * early, such as at a locked VMA, because the mappings after that point stay mapped. {@link Rmap} tries each order.
 *
 * <p>For example, a parent maps a page in a locked VMA, and its child maps the page in an unlocked VMA. One walk visits
 * the parent and ends there. The other walk visits the child first, and then ends at the parent.
 *
 * <p>Linux sorts the VMAs by {@code vm_pgoff}, and VMAs with equal offsets by when they last changed. The model knows
 * neither the offset nor the time. So it assumes that the VMAs of one process come in the order of the folio's pages,
 * and that the processes may come in any order.
 *
 * @param visitsByProcess for each process, the VMAs that map the folio, up to and including the first that ends the
 *     walk
 */
record WalkOrder(List<List<VmaVisit>> visitsByProcess) {
    /** The addresses that the walk visits in one VMA, and whether the last of them ends the walk. */
    private record VmaVisit(PageRange vma, List<Address> addresses, boolean endsWalk) {}

    /** A VMA that the walk may visit, and whether the walk would end there. */
    record VisitedVma(PageRange vma, boolean endsWalk) {}

    /** Groups the addresses that map a folio by process and by VMA. */
    static WalkOrder of(Machine m, List<Address> addresses, Predicate<Address> endsWalk) {
        List<List<VmaVisit>> visitsByProcess = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            List<Address> addressesOfProcess = addresses.stream()
                    .filter(address -> address.mm().equals(mm))
                    .sorted(Comparator.comparingInt(address -> pfnAt(m, address)))
                    .toList();
            visitsByProcess.add(groupByVma(m, addressesOfProcess, endsWalk));
        }
        return new WalkOrder(visitsByProcess);
    }

    /** The PFN that an address maps, as a key for sorting. */
    private static int pfnAt(Machine m, Address address) {
        Pfn page = m.mm(address.mm()).page(address.va());
        return page == null ? 0 : page.index();
    }

    /** Groups the addresses of one process by VMA, up to and including the address that ends the walk. */
    private static List<VmaVisit> groupByVma(Machine m, List<Address> addresses, Predicate<Address> endsWalk) {
        List<VmaVisit> visits = new ArrayList<>();
        int firstInVma = 0;
        for (int i = 0; i < addresses.size(); i++) {
            Address first = addresses.get(firstInVma);
            PageRange vma = PageRange.ofVma(m, first.mm(), first.va());
            List<Address> addressesInVma = addresses.subList(firstInVma, i + 1);
            if (endsWalk.test(addresses.get(i))) {
                visits.add(new VmaVisit(vma, addressesInVma, /* endsWalk= */ true));
                break;
            }
            boolean isNextInSameVma =
                    i + 1 < addresses.size() && addresses.get(i + 1).va().isIn(vma.va(), vma.len());
            if (!isNextInSameVma) {
                visits.add(new VmaVisit(vma, addressesInVma, /* endsWalk= */ false));
                firstInVma = i + 1;
            }
        }
        return visits;
    }

    /** The VMAs without the folio's addresses. If two folios have equal lists, Linux walks both in the same order. */
    List<VisitedVma> vmasOnly() {
        return visitsByProcess.stream()
                .flatMap(List::stream)
                .map(visit -> new VisitedVma(visit.vma(), visit.endsWalk()))
                .toList();
    }

    /**
     * Returns each possible walk as a list of addresses. Each process in which the walk can end is tried as the last
     * process. A walk begins with some VMAs of the other processes, or with none, and then goes through the last one.
     *
     * @param isLarge whether the folio is large, which decides what counts as a duplicate walk
     */
    List<List<Address>> possibleWalks(boolean isLarge) {
        Map<Set<Address>, List<Address>> distinctWalks = new LinkedHashMap<>();
        for (List<VmaVisit> lastProcess : visitsByProcess) {
            if (lastProcess.stream().noneMatch(VmaVisit::endsWalk)) {
                continue;
            }
            for (List<Address> beginning : possibleBeginnings(lastProcess)) {
                List<Address> walk = followedBy(beginning, lastProcess);
                // Of the walks that visit the same addresses, only the first is kept. For a small folio, the addresses
                // in the last process are left out of that comparison.
                Set<Address> comparedAddresses = Set.copyOf(isLarge ? walk : beginning);
                distinctWalks.putIfAbsent(comparedAddresses, walk);
            }
        }
        return List.copyOf(distinctWalks.values());
    }

    /**
     * Lists what a walk may visit before it comes to {@code lastProcess}: the first few VMAs of each other process, in
     * every combination. For example, if one other process has the VMAs a and b, and another has c, the beginnings are
     * [], [a], [a, b], [c], [a, c] and [a, b, c].
     */
    private List<List<Address>> possibleBeginnings(List<VmaVisit> lastProcess) {
        List<List<Address>> beginnings = List.of(List.of());
        for (List<VmaVisit> process : visitsByProcess) {
            if (!process.equals(lastProcess)) {
                beginnings = withExtensions(beginnings, process);
            }
        }
        return beginnings;
    }

    /** Returns the beginnings as they are, and also extended by the first 1, 2, ... VMAs of one more process. */
    private static List<List<Address>> withExtensions(List<List<Address>> beginnings, List<VmaVisit> process) {
        List<VmaVisit> visitsBeforeEnd =
                process.stream().filter(visit -> !visit.endsWalk()).toList();
        List<List<Address>> extended = new ArrayList<>(beginnings);
        for (int count = 1; count <= visitsBeforeEnd.size(); count++) {
            for (List<Address> beginning : beginnings) {
                extended.add(followedBy(beginning, visitsBeforeEnd.subList(0, count)));
            }
        }
        return extended;
    }

    private static List<Address> followedBy(List<Address> beginning, List<VmaVisit> visits) {
        List<Address> walk = new ArrayList<>(beginning);
        visits.forEach(visit -> walk.addAll(visit.addresses()));
        return walk;
    }
}
