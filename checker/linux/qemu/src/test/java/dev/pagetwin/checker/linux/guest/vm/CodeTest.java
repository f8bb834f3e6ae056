package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class CodeTest {
    @Test
    void agreesWithABitSet() {
        for (long mask = 0; mask < 64; mask++) {
            for (long other = 0; other < 64; other++) {
                Code code = Code.of(bits(mask));
                assertThat(code.within(Code.of(bits(other))).bounds())
                        .isEqualTo(Code.of(bits(mask & other)).bounds());
                BitSet known = bits(other);
                assertThat(code.countRunsNotCoveredBy(known) > 0).isEqualTo((mask & ~other) != 0);
                assertThat(code.addToAndReportGrowth(known)).isEqualTo((mask & ~other) != 0);
                assertThat(known).isEqualTo(bits(mask | other));
                assertThat(code.pathHash() == 0).isEqualTo(mask == 0);
            }
        }
    }

    @Test
    void anIntersectionCanHaveManyRuns() {
        Code alternating = Code.of(bits(0x55555555));
        assertThat(alternating.within(Code.of(bits(-1))).bounds()).hasSize(32).isEqualTo(alternating.bounds());
    }

    @Test
    void isIndependentOfBlockBoundaries() {
        long[] blocks = {9L << 32 | 12, 4L << 32 | 6, 1L << 32 | 4, 2L << 32 | 3, 7L << 32 | 7};
        assertThat(Code.of(blocks).bounds()).containsExactly(1, 6, 9, 12);
    }

    private static BitSet bits(long word) {
        return BitSet.valueOf(new long[] {word});
    }
}
