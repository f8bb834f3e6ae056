package dev.pagetwin.checker.linux.oracle.abstraction;

import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;

/** Scales a PMD mapping down to its first and last page, to check that it maps a single folio. */
public final class PmdAbstraction {
    private static final MmId MM = MmId.of(0);
    private static final int PAGES = 2;

    private PmdAbstraction() {}

    public static Machine machine(Mapping mapping) {
        int folios = mapping.blockFolios(); // 1 or 2
        int folioOrder = PAGES - folios; // one folio of order 1, or two folios of order 0
        Bounds bounds = new Bounds(
                /* mms= */ 1,
                /* vas= */ PAGES,
                PAGES,
                /* slots= */ PAGES,
                /* granules= */ 1,
                /* tags= */ 1,
                /* data= */ 1,
                Profile.DEFAULT);
        Machine machine = Machine.boot(bounds.withOrder(1));
        for (int i = 0; i < PAGES; i++) {
            if (i < folios) {
                machine = machine.withFolio(Pfn.of(i), Folio.of(folioOrder));
            }
            Pte pte = new Pte.Present(Pfn.of(i), Prot.RO, /* tagged= */ false, /* dirty= */ false);
            machine = machine.withPte(MM, Va.of(i), pte);
        }
        return machine.withMm(MM, machine.mm(MM).withLeaf(Va.of(0), new Leaf(/* order= */ 1)));
    }
}
