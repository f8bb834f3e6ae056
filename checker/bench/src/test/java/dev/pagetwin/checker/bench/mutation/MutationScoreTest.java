package dev.pagetwin.checker.bench.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class MutationScoreTest {
    @Test
    void onlyFailuresAndExceptionsCountAsFound() {
        assertThat(MutationScore.of(List.of(MutantResult.values()))).isEqualTo(new MutationScore(3, 6, 7));
    }

    @Test
    void sharesHaveWilsonIntervals() {
        assertThat(new MutationScore(10, 10, 20).text())
                .isEqualTo("found 10 of 20, 50 % (30 to 70); of those that it executes, 10 of 10, 100 % (72 to 100)");
    }

    @Test
    void anEmptySampleHasNoShare() {
        assertThat(MutationScore.of(List.of()).text()).isEqualTo("executed no mutant");
    }
}
