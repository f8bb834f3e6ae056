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
 * The orders in which {@code rmap_walk} can find a folio's mappings, which matter if it ends early. Linux sorts VMAs by
 * {@code vm_pgoff}, and then by when they last changed. The model knows neither, so it assumes that one process's VMAs
 * come in the order of the folio's pages, and the processes in any order.
 *
 * @param visitsByProcess for each process, the VMAs that map the folio, up to and including the first that ends the
 *     walk
 */
record RmapWalkOrders(List<List<VmaVisit>> visitsByProcess, boolean isLarge) {
    private record VmaVisit(PageRange vma, List<Address> addresses, boolean endsWalk) {}

    /** Equal for two folios that Linux walks in the same order, so it has their VMAs, but not their addresses. */
    record Key(List<VmaKey> vmas, boolean isLarge) {}

    record VmaKey(PageRange vma, boolean endsWalk) {}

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

    /** A walk begins with some VMAs of the other processes, or none, and ends in the last process. */
    List<List<Address>> possibleWalks() {
        Map<Set<Address>, List<Address>> distinctWalks = new LinkedHashMap<>();
        for (List<VmaVisit> lastProcess : visitsByProcess) {
            if (lastProcess.stream().noneMatch(VmaVisit::endsWalk)) {
                continue;
            }
            for (List<Address> beginning : possibleBeginnings(lastProcess)) {
                List<Address> walk = followedBy(beginning, lastProcess);
                // Explore each effect once. For a large folio it matters where the walk ends, for a small one only what
                // precedes.
                Set<Address> addressesThatMatter = Set.copyOf(isLarge ? walk : beginning);
                distinctWalks.putIfAbsent(addressesThatMatter, walk);
            }
        }
        return List.copyOf(distinctWalks.values());
    }

    /** The first few VMAs of each other process, in every combination. */
    private List<List<Address>> possibleBeginnings(List<VmaVisit> lastProcess) {
        List<List<Address>> beginnings = List.of(List.of());
        for (List<VmaVisit> process : visitsByProcess) {
            if (!process.equals(lastProcess)) {
                beginnings = extendedIntoProcess(beginnings, process);
            }
        }
        return beginnings;
    }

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
