package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaveSizeTest {
    private static final List<Function<WaveSize, Object>> SWAP_DIMENSIONS = List.of(
            WaveSize::pages,
            size -> size.preset().bounds().mms(),
            size -> size.preset().bounds().granules(),
            size -> size.preset().bounds().offsets() > 0
                    ? "shmem"
                    : size.preset().bounds().order(),
            size -> size.preset().bounds().devices(),
            size -> size.preset().bounds().slots() > 2 * size.pages(),
            size -> size.preset().bounds().profile().slotCache(),
            size -> size.preset().bounds().profile().device());

    private static List<WaveSize> swapMachines(int lap) {
        return WaveSize.ofLap(lap).stream()
                .filter(size -> size.preset().name().startsWith("wave-swap-"))
                .toList();
    }

    private static long count(List<WaveSize> machines, Function<WaveSize, Object> value) {
        return machines.stream().map(value).distinct().count();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7})
    void theMachinesOfALapHaveEachPairOfValues(int lap) {
        List<WaveSize> machines = swapMachines(lap);
        assertThat(machines).hasSizeLessThan(20);
        for (Function<WaveSize, Object> first : SWAP_DIMENSIONS) {
            assertThat(count(machines, first)).isGreaterThan(1);
            for (Function<WaveSize, Object> second : SWAP_DIMENSIONS.subList(0, SWAP_DIMENSIONS.indexOf(first))) {
                assertThat(count(machines, size -> List.of(first.apply(size), second.apply(size))))
                        .isEqualTo(count(machines, first) * count(machines, second));
            }
        }
    }

    @Test
    void eachLapHasOtherCombinations() {
        assertThat(swapMachines(2)).isEqualTo(swapMachines(2)).isNotEqualTo(swapMachines(0));
    }
}
