package dev.pagetwin.checker.linux.vm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class CodeTest {
    @Test
    void itAgreesWithASetOfBits() {
        for (long one = 0; one < 64; one++) {
            for (long other = 0; other < 64; other++) {
                Code code = Code.of(bits(one));
                assertThat(code.within(Code.of(bits(other))).bounds())
                        .isEqualTo(Code.of(bits(one & other)).bounds());
                BitSet known = bits(other);
                assertThat(code.missingIn(known) > 0).isEqualTo((one & ~other) != 0);
                assertThat(code.addTo(known)).isEqualTo((one & ~other) != 0);
                assertThat(known).isEqualTo(bits(one | other));
                assertThat(code.path() == 0).isEqualTo(one == 0);
            }
        }
    }

    @Test
    void anIntersectionCanHaveManyRuns() {
        Code many = Code.of(bits(0x55555555));
        assertThat(many.within(Code.of(bits(-1))).bounds()).hasSize(32).isEqualTo(many.bounds());
    }

    @Test
    void itDoesNotDependOnWhereBlocksWereCut() {
        long[] blocks = {9L << 32 | 12, 4L << 32 | 6, 1L << 32 | 4, 2L << 32 | 3, 7L << 32 | 7};
        assertThat(Code.of(blocks).bounds()).containsExactly(1, 6, 9, 12);
    }

    private static BitSet bits(long word) {
        return BitSet.valueOf(new long[] {word});
    }
}
