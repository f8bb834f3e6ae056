package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;

import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.LazyFree;
import java.util.List;
import org.junit.jupiter.api.Test;

class GupWriteTest extends PathTest {
    private static final Op WRITE = new GupWrite(A, V0, 7);
    private static final Scenario OWNER = Scenario.boot().tagged(A, V0, P0);

    @Test
    void dirtiesTheFolioAndNotThePte() {
        OWNER.then(new LazyFree.Mark(A, V0))
                .then(WRITE)
                .reads(A, V0, 7)
                .shows(m -> m.folio(P0).dirty(), true)
                .shows(m -> m.mm(A).presentAt(V0).dirty(), false);
    }

    @Override
    protected List<Row> rejections() {
        return List.of(
                row(new GupWrite(B, V0, 7), "no process B", OWNER, Rejection.NO_SUCH_MM),
                row(WRITE, "A forks", OWNER.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(WRITE, "no VMA", Scenario.boot(), Rejection.NOT_MAPPED),
                row(WRITE, "in swap", OWNER.swapOut(A, V0, S0), Rejection.NOT_PRESENT),
                row(WRITE, "shared", OWNER.fork(A, B), Rejection.NOT_ACCESSIBLE),
                row(WRITE, "isolated", OWNER.addToSwap(P0, S0), Rejection.FOLIO_LOCKED));
    }
}
