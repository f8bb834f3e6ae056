package dev.pagetwin.checker.model.harm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.ContpteRule;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.monitor.Rationale;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.junit.jupiter.api.Test;

class HarmTemplatesTest {
    private static final Place AT_V1 = new Place(List.of(Va.of(1)));

    @Test
    void namesTheSubjectWithAndWithoutItsId() {
        Rationale rationale = ContpteRule.ALIGNED.rationale();

        assertThat(Harms.fill("Rule", rationale, AT_V1).words())
                .isEqualTo("an access to the contpte block at v1 may reach the wrong page");
        assertThat(rationale.generalHarm()).isEqualTo("an access to the contpte block may reach the wrong page");
    }

    @Test
    void addsTheConsequence() {
        Rationale rationale = MmuRule.NO_LOST_DIRTY_BIT.rationale();

        assertThat(Harms.fill("Rule", rationale, AT_V1))
                .isEqualTo(Harm.Event.of("Rule", "a write to v1 leaves no dirty bit")
                        .withConsequence("reclaim may discard it"));
        assertThat(rationale.generalHarm())
                .isEqualTo("a write to the page leaves no dirty bit, so reclaim may discard it");
    }

    /** The reader of a counterexample splits at the separator, so such a harm would not be read as it was written. */
    @Test
    void noTemplateContainsAConsequence() {
        for (Invariant invariant : Invariants.ALL) {
            assertThat(invariant.harm()).doesNotContain(Harm.Event.CONSEQUENCE_SEPARATOR);
            assertThat(invariant.risk()).doesNotContain(Harm.Event.CONSEQUENCE_SEPARATOR);
        }
        for (Monitor monitor : Monitors.DECLARED) {
            assertThat(monitor.rationale().harm()).doesNotContain(Harm.Event.CONSEQUENCE_SEPARATOR);
        }
    }
}
