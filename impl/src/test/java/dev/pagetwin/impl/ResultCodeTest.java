package dev.pagetwin.impl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import org.junit.jupiter.api.Test;

class ResultCodeTest {
    @Test
    void okIsDistinctFromAllOtherResults() {
        assertThat(ResultCode.isValue(ResultCode.OK))
                .as("the result is a value")
                .isFalse();
        assertThat(ResultCode.isRejected(ResultCode.OK))
                .as("the result is a rejection")
                .isFalse();
        assertThat(ResultCode.isFailed(ResultCode.OK))
                .as("the result is a failure")
                .isFalse();
        assertThat(ResultCode.text(ResultCode.OK)).isEqualTo("ok");
    }

    @Test
    void valuesRoundTrip() {
        for (int value = 0; value < 16; value++) {
            long outcome = ResultCode.value(value);
            assertThat(ResultCode.isValue(outcome)).as("the result is a value").isTrue();
            assertThat(outcome).isNotEqualTo(ResultCode.OK);
            assertThat(ResultCode.value(outcome)).isEqualTo(value);
        }
        assertThat(ResultCode.text(ResultCode.value(10))).isEqualTo("a");
    }

    @Test
    void rejectionsRoundTrip() {
        for (Rejection refusal : Rejection.values()) {
            assertThat(ResultCode.isRejected(ResultCode.rejected(refusal)))
                    .as("the result is a rejection")
                    .isTrue();
            assertThat(ResultCode.rejection(ResultCode.rejected(refusal))).isEqualTo(refusal);
        }
        assertThat(ResultCode.text(ResultCode.rejected(Rejection.MMAP_LOCKED))).isEqualTo("rejected mmap-locked");
    }

    @Test
    void errorsRoundTrip() {
        for (Errno errno : Errno.values()) {
            assertThat(ResultCode.isFailed(ResultCode.failed(errno)))
                    .as("the result is a failure")
                    .isTrue();
            assertThat(ResultCode.errno(ResultCode.failed(errno))).isEqualTo(errno);
        }
        assertThat(ResultCode.text(ResultCode.failed(Errno.EBUSY))).isEqualTo("failed EBUSY");
    }

    @Test
    void readingTheWrongKindOfResultThrows() {
        assertThatThrownBy(() -> ResultCode.value(ResultCode.failed(Errno.EINTR)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("failed EINTR");
    }
}
