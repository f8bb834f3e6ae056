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
 * The orders in which {@code rmap_walk} can find the mappings of a folio. The order matters if the walk ends early,
 * such as at a locked VMA, since only the mappings before that point are unmapped.
 *
 * <p>Linux sorts the VMAs by {@code vm_pgoff}, and VMAs with equal offsets by when they last changed. The model knows
 * neither the offset nor the time. So it assumes that the VMAs of one process come in the order of the folio's pages,
 * and that any process may be ahead of another.
 *
 * @param processes for each process, the VMAs that map the folio, up to the first VMA that ends the walk
 */
record WalkOrder(List<List<Visit>> processes) {
    /** The addresses that the walk visits in one VMA. */
    private record Visit(Span vma, List<Address> addresses, boolean endsWalk) {}

    /** A VMA that the walk comes to, and whether the walk ends there. */
    record Stop(Span vma, boolean endsWalk) {}

    /** @param ends whether the walk ends at an address */
    static WalkOrder of(Machine m, List<Address> addresses, Predicate<Address> ends) {
        List<List<Visit>> processes = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            List<Address> addressesOfProcess = addresses.stream()
                    .filter(address -> address.mm().equals(mm))
                    .sorted(Comparator.comparingInt(address -> pageAt(m, address)))
                    .toList();
            processes.add(visits(m, addressesOfProcess, ends));
        }
        return new WalkOrder(processes);
    }

    /** The PFN that an address maps, as a key for sorting. */
    private static int pageAt(Machine m, Address address) {
        Pfn page = m.mm(address.mm()).page(address.va());
        return page == null ? 0 : page.index();
    }

    /** Groups the addresses of one process by VMA, up to and including the address that ends the walk. */
    private static List<Visit> visits(Machine m, List<Address> addresses, Predicate<Address> ends) {
        List<Visit> visits = new ArrayList<>();
        int next = 0;
        boolean hasEnded = false;
        while (next < addresses.size() && !hasEnded) {
            Span vma =
                    Span.ofVma(m, addresses.get(next).mm(), addresses.get(next).va());
            int first = next;
            while (next < addresses.size()
                    && !hasEnded
                    && addresses.get(next).va().isIn(vma.va(), vma.len())) {
                hasEnded = ends.test(addresses.get(next));
                next++;
            }
            visits.add(new Visit(vma, addresses.subList(first, next), hasEnded));
        }
        return visits;
    }

    /** The VMAs, and whether each ends the walk. If two folios have equal lists, Linux walks both in the same order. */
    List<Stop> vmas() {
        return processes.stream()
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
    List<List<Address>> walks(boolean isLarge) {
        Map<Set<Address>, List<Address>> distinct = new LinkedHashMap<>();
        for (List<Visit> endingProcess : processes) {
            if (endingProcess.stream().anyMatch(Visit::endsWalk)) {
                for (List<Address> start : progressOfOtherProcesses(endingProcess)) {
                    List<Address> walk = followedBy(start, endingProcess);
                    distinct.putIfAbsent(Set.copyOf(isLarge ? walk : start), walk);
                }
            }
        }
        return List.copyOf(distinct.values());
    }

    /**
     * Lists the possible beginnings of a walk, before it comes to {@code endingProcess}. A beginning has the addresses
     * of the first few VMAs of each other process, in every combination.
     */
    private List<List<Address>> progressOfOtherProcesses(List<Visit> endingProcess) {
        List<List<Address>> starts = List.of(List.of());
        for (List<Visit> other : processes) {
            if (other.equals(endingProcess)) {
                continue;
            }
            List<Visit> visitsBeforeEnd =
                    other.stream().filter(visit -> !visit.endsWalk()).toList();
            List<List<Address>> longer = new ArrayList<>(starts);
            for (int count = 1; count <= visitsBeforeEnd.size(); count++) {
                for (List<Address> start : starts) {
                    longer.add(followedBy(start, visitsBeforeEnd.subList(0, count)));
                }
            }
            starts = longer;
        }
        return starts;
    }

    private static List<Address> followedBy(List<Address> start, List<Visit> visits) {
        List<Address> walk = new ArrayList<>(start);
        visits.forEach(visit -> walk.addAll(visit.addresses()));
        return walk;
    }
}
