package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.junit.jupiter.api.Test;

class WeightsTest {
    @Test
    void aMissingPageIsAnInjectedFailureButAnMremapInPlaceIsNot() {
        assertThat(Weights.injectsFailure(new Fault(MmId.of(0), Va.of(0), /* write= */ true, /* page= */ null)))
                .isTrue();
        assertThat(Weights.injectsFailure(new Mremap(MmId.of(0), Va.of(0), 1, 2, /* to= */ null)))
                .isFalse();
    }
}
