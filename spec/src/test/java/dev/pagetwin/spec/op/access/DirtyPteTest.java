package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;

import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.fork.Fork;
import java.util.List;
import org.junit.jupiter.api.Test;

class DirtyPteTest extends PathTest {
    private static final Op DIRTY = new DirtyPte(A, V0);
    private static final Scenario OWNER = Scenario.boot().tagged(A, V0, P0);
    private static final Scenario CLEAN = OWNER.swapOut(A, V0, S0).swapIn(A, V0, P1);

    @Test
    void keepsThePermissions() {
        CLEAN.then(DIRTY)
                .shows(m -> m.mm(A).presentAt(V0).dirty(), true)
                .shows(m -> m.mm(A).presentAt(V0).prot(), Prot.RO);
    }

    @Override
    protected List<Row> rejections() {
        return List.of(
                row(new DirtyPte(B, V0), "no process B", OWNER, Rejection.NO_SUCH_MM),
                row(DIRTY, "A forks", CLEAN.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(DIRTY, "no VMA", Scenario.boot(), Rejection.NOT_MAPPED),
                row(DIRTY, "in swap", OWNER.swapOut(A, V0, S0), Rejection.NOT_PRESENT),
                row(DIRTY, "PROT_NONE", CLEAN.protect(A, V0, Prot.NONE, true), Rejection.NOT_ACCESSIBLE),
                row(DIRTY, "shared", CLEAN.fork(A, B), Rejection.NOT_EXCLUSIVE),
                row(DIRTY, "written", OWNER.store(A, V0, 1), Rejection.DIRTY));
    }
}
