package dev.pagetwin.impl;

import static dev.pagetwin.impl.InWords.assertInState;
import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import org.junit.jupiter.api.Test;

class InWordsTest {
    @Test
    void aWrongResultIsNamed() {
        assertThatThrownBy(() -> assertThatResult(ResultCode.rejected(Rejection.NOT_PRESENT))
                        .isEqualTo(ResultCode.value(7)))
                .hasMessageContainingAll("expected: the value 7", "but was: rejected not-present", "pagetwin check");
    }

    @Test
    void aWrongStateNamesWhatDiffers() {
        Kernel k = new Kernel(
                new Geometry(1, 1, 2, 1, 2),
                new Tuning(/* slotCache= */ false, /* syncDevice= */ true),
                new MteSwapTags());
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 1);
        Snapshot before = k.snapshot();
        k.store.store(0, 0, 3);
        assertThatThrownBy(() -> assertInState(k, before))
                .hasMessageContainingAll("expected page p1: data 0", "but was  page p1: data 3")
                .hasMessageNotContaining("p0");
    }
}
