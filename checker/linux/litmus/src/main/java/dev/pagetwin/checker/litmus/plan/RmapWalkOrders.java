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
 * @param isLarge whether the folio has several pages
 */
record RmapWalkOrders(List<List<VmaVisit>> visitsByProcess, boolean isLarge) {
    /** The addresses that the walk visits in one VMA, and whether the last of them ends the walk. */
    private record VmaVisit(PageRange vma, List<Address> addresses, boolean endsWalk) {}

    /** Equal for two folios that Linux walks in the same order. So the key has their VMAs, but not their addresses. */
    record Key(List<VmaKey> vmas, boolean isLarge) {}

    record VmaKey(PageRange vma, boolean endsWalk) {}

    /** Groups the addresses that map a folio by process and by VMA. */
    static RmapWalkOrders of(Machine m, List<Address> addresses, Predicate<Address> endsWalk, boolean isLarge) {
        List<List<VmaVisit>> visitsByProcess = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            List<Address> addressesOfProcess = addresses.stream()
                    .filter(address -> address.mm().equals(mm))
                    .sorted(Comparator.comparingInt(address -> pfnAt(m, address)))
                    .toList();
            visitsByProcess.add(groupByVma(m, upToAndIncluding(endsWalk, addressesOfProcess), endsWalk));
        }
        return new RmapWalkOrders(visitsByProcess, isLarge);
    }

    /** The PFN that an address maps, as a key for sorting. */
    private static int pfnAt(Machine m, Address address) {
        Pfn page = m.mm(address.mm()).page(address.va());
        return page == null ? 0 : page.index();
    }

    private static List<Address> upToAndIncluding(Predicate<Address> endsWalk, List<Address> addresses) {
        for (int i = 0; i < addresses.size(); i++) {
            if (endsWalk.test(addresses.get(i))) {
                return addresses.subList(0, i + 1);
            }
        }
        return addresses;
    }

    /** Cuts the addresses of one process into groups, wherever the VMA changes. */
    private static List<VmaVisit> groupByVma(Machine m, List<Address> addresses, Predicate<Address> endsWalk) {
        List<VmaVisit> visits = new ArrayList<>();
        List<Address> remaining = addresses;
        while (!remaining.isEmpty()) {
            Address first = remaining.get(0);
            PageRange vma = PageRange.ofVma(m, first.mm(), first.va());
            List<Address> inVma = remaining.stream()
                    .takeWhile(address -> address.va().isIn(vma.va(), vma.len()))
                    .toList();
            visits.add(new VmaVisit(vma, inVma, inVma.stream().anyMatch(endsWalk)));
            remaining = remaining.subList(inVma.size(), remaining.size());
        }
        return visits;
    }

    Key key() {
        List<VmaKey> vmas = visitsByProcess.stream()
                .flatMap(List::stream)
                .map(visit -> new VmaKey(visit.vma(), visit.endsWalk()))
                .toList();
        return new Key(vmas, isLarge);
    }

    /**
     * Returns each possible walk as a list of addresses. Each process in which the walk can end is tried as the last
     * process. A walk begins with some VMAs of the other processes, or with none, and then goes through the last one.
     */
    List<List<Address>> possibleWalks() {
        Map<Set<Address>, List<Address>> distinctWalks = new LinkedHashMap<>();
        for (List<VmaVisit> lastProcess : visitsByProcess) {
            if (lastProcess.stream().noneMatch(VmaVisit::endsWalk)) {
                continue;
            }
            for (List<Address> beginning : possibleBeginnings(lastProcess)) {
                List<Address> walk = followedBy(beginning, lastProcess);
                // Walks with the same effect need to be explored only once. For a large folio it matters where the walk
                // ends. For a small folio, only what the walk has visited before that matters.
                Set<Address> addressesThatMatter = Set.copyOf(isLarge ? walk : beginning);
                distinctWalks.putIfAbsent(addressesThatMatter, walk);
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
                beginnings = extendedIntoProcess(beginnings, process);
            }
        }
        return beginnings;
    }

    /** Adds to the beginnings those that go on through the first 1, 2, ... VMAs of one more process. */
    private static List<List<Address>> extendedIntoProcess(List<List<Address>> beginnings, List<VmaVisit> process) {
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
