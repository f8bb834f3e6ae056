package dev.pagetwin.checker.model.script.page;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import org.junit.jupiter.api.Test;

class PageSummaryTest {
    private static final Scenario OWNER = Scenario.boot().tagged(A, V0, P0);

    private static PageSummary page(Scenario scenario) {
        return ModelPages.pageAt(scenario.machine(), A, V0);
    }

    @Test
    void followsAPageThroughSwap() {
        Scenario out = OWNER.swapOut(A, V0, S0);
        assertThat(page(OWNER)).hasToString("writable anon tagged-pte exclusive PG_mte_tagged mapcount=1");
        assertThat(page(OWNER.addToSwap(P0, S0).unmap(A, V0)))
                .hasToString("swap-entry resident exclusive swap-count=1");
        assertThat(page(out)).hasToString("swap-entry no-folio exclusive saved-tags swap-count=1");
        assertThat(page(out.fork(A, B).swapIn(A, V0, P1)))
                .hasToString("read-only anon tagged-pte PG_mte_tagged swap-cache saved-tags mapcount=1 swap-count=1");
    }

    @Test
    void showsEntriesThatPermitNoAccess() {
        assertThat(page(OWNER.migrateUnmap(A, V0))).hasToString("migration-entry resident exclusive");
        assertThat(page(OWNER.fork(A, B).protect(A, V0, Prot.NONE, true)))
                .hasToString("prot-none anon PG_mte_tagged mapcount=2");
        assertThat(page(Scenario.boot())).isEqualTo(PageSummary.EMPTY);
        assertThat(ModelPages.pageAt(OWNER.machine(), B, V0)).isEqualTo(PageSummary.EMPTY);
    }

    @Test
    void ignoresFramesAndValues() {
        assertThat(page(Scenario.boot().tagged(A, V0, P1).store(A, V0, 3).stg(A, V0, 4)))
                .isEqualTo(page(OWNER));
    }
}
