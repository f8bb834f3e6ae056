package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;

import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplaceFolioTest extends PathTest {
    private static final Op REPLACE = new ReplaceFolio(A, V0, 1, Pfn.of(2));

    @Test
    void aZeroedFolioTakesThePlaceOfTheOldOne() {
        LargeTest.owner()
                .then(REPLACE)
                .readsTag(A, V0, 0)
                .shows(m -> m.mm(A).page(V1), Pfn.of(3))
                .shows(m -> m.free(P0), true);
    }

    @Override
    protected List<Row> rejections() {
        Scenario owner = LargeTest.owner();
        Scenario empty = LargeTest.boot().then(new Mmap(A, V0, 2, Prot.RW, true));
        List<Row> rows = new ArrayList<>(List.of(
                row(REPLACE, "not populated", empty, Rejection.NOT_PRESENT),
                row(REPLACE, "a PMD mapping", empty.then(new Pmd.Fault(A, V0, P0)), Rejection.PMD_MAPPED),
                row(REPLACE, "a locked VMA", owner.then(new Mlock(A, V0, 2)), Rejection.MLOCKED),
                row(new ReplaceFolio(A, V0, 1, P0), "the old frames", owner, Rejection.PAGE_IN_USE)));
        // The range is judged as for the fault alone.

        for (Row row : new LargeTest().rejections()) {
            if (row.op() instanceof Large.Fault fault
                    && row.expected() != Rejection.POPULATED
                    && new Large.Fault(fault.mm(), fault.va(), fault.order(), null).guard(row.machine()) != null) {
                rows.add(new Row(
                        new ReplaceFolio(fault.mm(), fault.va(), fault.order(), P0),
                        row.situation(),
                        row.machine(),
                        row.expected()));
            }
        }
        return rows;
    }
}
