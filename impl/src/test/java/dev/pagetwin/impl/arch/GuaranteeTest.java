package dev.pagetwin.impl.arch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.PfnNo;
import org.junit.jupiter.api.Test;

class GuaranteeTest {
    @Test
    void anOverrideRevokesTheGuarantee() {
        assertThat(Guarantee.of(new MteSwapTags()))
                .doesNotContain(Guarantee.SET_IDLE)
                .hasSize(5);
        assertThat(Guarantee.of(new MteSwapTags() {
                    @Override
                    protected void initTags(@PfnNo int pfn) {}
                }))
                .containsExactly(
                        Guarantee.ZAP_IDLE, Guarantee.COPY_IDLE, Guarantee.MOVE_IDLE, Guarantee.FREE_CLEARS_FLAGS);
    }
}
