package dev.pagetwin.spec.plan;

import static dev.pagetwin.spec.plan.Plans.DONE;
import static dev.pagetwin.spec.plan.Plans.first;
import static dev.pagetwin.spec.plan.Plans.forEach;
import static dev.pagetwin.spec.plan.Plans.given;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/** The PTEs and migration entries of a folio's pages, as {@code rmap_walk} finds them. The pages stay the same after a split. */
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

    private boolean isAt(Machine m, MmId mm, Va va) {
        Pfn page = m.alive(mm) ? m.mm(mm).page(va) : null;
        return page != null && page.index() >= head.index() && page.index() < head.index() + pages;
    }

    boolean isShared(Machine m) {
        List<Address> addresses = addresses(m);
        return addresses.size() > pages
                || addresses.stream().map(Address::mm).distinct().count() > 1;
    }

    boolean isMlocked(Machine m) {
        return addresses(m).stream().anyMatch(at -> {
            Vma vma = m.mm(at.mm()).vmas().get(at.va());
            return vma != null && vma.locked();
        });
    }

    boolean hasMigrationEntries(Machine m) {
        return addresses(m).stream().anyMatch(at -> m.mm(at.mm()).migration(at.va()) != null);
    }

    /** Runs a plan once at each address. */
    Plan walk(BiFunction<MmId, Va, Plan> plan) {
        return forEach(
                this::addresses, at -> given(m -> isAt(m, at.mm(), at.va()) ? plan.apply(at.mm(), at.va()) : DONE));
    }

    /** Runs a plan at the first address where it is enabled. Repeated, this also finds what fork or mremap adds meanwhile. */
    Plan atFirst(BiFunction<MmId, Va, Plan> plan) {
        return given(m -> first(
                addresses(m).stream().map(at -> plan.apply(at.mm(), at.va())).toArray(Plan[]::new)));
    }
}
