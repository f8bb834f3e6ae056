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
 * The orders in which {@code rmap_walk} can find the mappings of a folio. Linux sorts the VMAs by {@code vm_pgoff}, and
 * those that begin alike by when they last changed. The model has neither. So the VMAs of one process come in the order
 * of the folio's pages, and any process may be ahead of another.
 *
 * @param processes for each process, the VMAs that map the folio, up to the first that ends the walk
 */
record WalkOrder(List<List<Visit>> processes) {
    /** The addresses that the walk visits in one VMA. */
    private record Visit(Span vma, List<Address> addresses, boolean endsWalk) {}

    /** A VMA that the walk comes to. */
    record Stop(Span vma, boolean endsWalk) {}

    /** @param ends whether the walk ends at an address */
    static WalkOrder of(Machine m, List<Address> addresses, Predicate<Address> ends) {
        List<List<Visit>> processes = new ArrayList<>();
        for (MmId mm : m.mms().keys()) {
            List<Address> own = addresses.stream()
                    .filter(at -> at.mm().equals(mm))
                    .sorted(Comparator.comparingInt(at -> pageAt(m, at)))
                    .toList();
            processes.add(visits(m, own, ends));
        }
        return new WalkOrder(processes);
    }

    private static int pageAt(Machine m, Address at) {
        Pfn page = m.mm(at.mm()).page(at.va());
        return page == null ? 0 : page.index();
    }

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
                hasEnded = ends.test(addresses.get(next++));
            }
            visits.add(new Visit(vma, addresses.subList(first, next), hasEnded));
        }
        return visits;
    }

    /** The VMAs, and whether each ends the walk. Linux walks two folios in one order if these are equal. */
    List<Stop> vmas() {
        return processes.stream()
                .flatMap(List::stream)
                .map(visit -> new Stop(visit.vma(), visit.endsWalk()))
                .toList();
    }

    /**
     * The addresses of each possible walk: one process comes to the address that ends it, and each other has come any
     * part of its way.
     *
     * @param isLarge whether it matters where the walk ends. For a small folio, only the addresses before that do
     */
    List<List<Address>> walks(boolean isLarge) {
        Map<Set<Address>, List<Address>> distinct = new LinkedHashMap<>();
        for (List<Visit> ending : processes) {
            if (ending.stream().anyMatch(Visit::endsWalk)) {
                for (List<Address> start : startsWithout(ending)) {
                    List<Address> walk = joined(start, ending);
                    distinct.putIfAbsent(Set.copyOf(isLarge ? walk : start), walk);
                }
            }
        }
        return List.copyOf(distinct.values());
    }

    /** What the walk can have visited in the other processes. */
    private List<List<Address>> startsWithout(List<Visit> ending) {
        List<List<Address>> starts = List.of(List.of());
        for (List<Visit> other : processes) {
            List<Visit> passed =
                    other.stream().filter(visit -> !visit.endsWalk()).toList();
            List<List<Address>> longer = new ArrayList<>(starts);
            for (int count = 1; !other.equals(ending) && count <= passed.size(); count++) {
                for (List<Address> start : starts) {
                    longer.add(joined(start, passed.subList(0, count)));
                }
            }
            starts = longer;
        }
        return starts;
    }

    private static List<Address> joined(List<Address> start, List<Visit> visits) {
        List<Address> walk = new ArrayList<>(start);
        visits.forEach(visit -> walk.addAll(visit.addresses()));
        return walk;
    }
}
