package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;

import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Pte;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeReuseTest extends PathTest {
    private static final Op REUSE = new LargeReuse(A, V0);
    private static final Scenario SHARED = LargeTest.owner().fork(A, B);
    private static final Scenario LEFT = SHARED.then(new Exit(B)).zapAll(B);

    @Test
    void onlyTheFaultingPageBecomesExclusiveAndWritable() {
        LEFT.then(REUSE)
                .readsTag(A, V0, 5)
                .shows(m -> m.mm(A).presentAt(V0), new Pte.Present(P0, Prot.RW, /* tagged= */ true, /* dirty= */ true))
                .shows(m -> m.page(P1).exclusive(), false)
                .rejects(new Store(A, V1, 1), Rejection.NOT_ACCESSIBLE);
    }

    @Test
    void theFolioLeavesTheSwapCache() {
        LEFT.addToSwap(P0, S0).putback(P0).then(REUSE).shows(m -> m.folio(P0).cached(), false);
    }

    @Override
    protected List<Row> rejections() {
        Scenario empty = LargeTest.boot().then(new Mmap(A, V0, 2, Prot.RW, true));
        Scenario childSwapped =
                SHARED.addToSwap(P0, S0).unmap(B, V0).unmap(B, V1).putback(P0);
        return List.of(
                row(new LargeReuse(B, V0), "B is gone", LEFT, Rejection.NO_SUCH_MM),
                row(REUSE, "A forks", LEFT.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(REUSE, "no VMA", LargeTest.boot(), Rejection.NOT_MAPPED),
                row(REUSE, "a read-only VMA", LEFT.protect(A, V0, Prot.RO, true), Rejection.NOT_PERMITTED),
                row(REUSE, "not populated", empty, Rejection.NOT_PRESENT),
                row(REUSE, "a PMD mapping", empty.then(new Pmd.Fault(A, V0, P0)), Rejection.PMD_MAPPED),
                row(REUSE, "writable already", LargeTest.owner(), Rejection.NOT_ACCESSIBLE),
                row(REUSE, "a small folio", empty.then(new Fault(A, V0, /* write= */ false, P0)), Rejection.NOT_LARGE),
                row(
                        REUSE,
                        "B maps the other page",
                        SHARED.then(new Munmap(B, V0, 1)).zapAll(B),
                        Rejection.SHARED),
                row(REUSE, "B has swap entries", childSwapped, Rejection.SHARED),
                row(REUSE, "isolated", LEFT.then(new Migrate.Isolate(P0)), Rejection.SHARED),
                row(
                        REUSE,
                        "the last mapped page",
                        LEFT.then(new Munmap(A, V1, 1)).zapAll(A),
                        Rejection.SHARED));
    }
}
