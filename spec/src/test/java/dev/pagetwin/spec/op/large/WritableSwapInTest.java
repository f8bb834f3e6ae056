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
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.state.Pte;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WritableSwapInTest extends PathTest {
    private static final Op MAP = new WritableSwapIn(A, /* large= */ false);
    private static final Scenario OUT =
            Scenario.boot().tagged(A, V0, P0).stg(A, V0, 6).swapOut(A, V0, S0);

    private static Scenario read(Scenario s) {
        return s.then(new SwapIn.Lookup(A, V0)).then(new SwapIn.Read(A, P1, /* bypass= */ false));
    }

    @Test
    void anExclusivePageIsWritableAndCleanInTheSwapCache() {
        read(OUT)
                .then(MAP)
                .readsTag(A, V0, 6)
                .shows(m -> m.mm(A).presentAt(V0), new Pte.Present(P1, Prot.RW, /* tagged= */ true, /* dirty= */ false))
                .shows(m -> m.folio(P1).cached(), true);
    }

    @Test
    void aSharedPageAndAReadOnlyVmaGetAReadOnlyPte() {
        read(OUT.fork(A, B)).then(MAP).shows(m -> m.mm(A).presentAt(V0).prot(), Prot.RO);
        read(OUT.protect(A, V0, Prot.RO, true))
                .then(MAP)
                .shows(m -> m.mm(A).presentAt(V0).prot(), Prot.RO);
    }

    @Test
    void endsAFaultThatHasFreedTheSlot() {
        read(OUT).then(new SwapInFree.Slot(A)).then(MAP).stg(A, V0, 7);
    }

    @Test
    void mapsAWholeLargeFolioOrOneOfItsPages() {
        Scenario found = LargeTest.unmapped().putback(P0).then(new SwapIn.Lookup(A, V0));
        found.then(new WritableSwapIn(A, /* large= */ true)).store(A, V0, 1).store(A, V1, 2);
        found.then(MAP).store(A, V0, 1).shows(m -> m.mm(A).swap(V1) != null, true);
    }

    /** Each refusal of a read-only swap-in holds for the writable one. */
    @Override
    protected List<Row> rejections() {
        List<Row> rows = new ArrayList<>();
        for (Row row : new LargeSwapInTest().rejections()) {
            if (row.op() instanceof SwapIn.Map map) {
                rows.add(new Row(
                        new WritableSwapIn(map.mm(), /* large= */ false),
                        row.situation(),
                        row.machine(),
                        row.expected()));
            } else if (row.op() instanceof LargeSwapIn.Map map) {
                rows.add(new Row(
                        new WritableSwapIn(map.mm(), /* large= */ true),
                        row.situation(),
                        row.machine(),
                        row.expected()));
            }
        }
        return rows;
    }
}
