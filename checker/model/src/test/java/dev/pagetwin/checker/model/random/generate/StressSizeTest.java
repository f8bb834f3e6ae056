package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StressSizeTest {
    private static final List<Function<StressSize, Object>> SWAP_DIMENSIONS = List.of(
            StressSize::pages,
            size -> size.preset().bounds().mms(),
            size -> size.preset().bounds().granules(),
            size -> size.preset().bounds().offsets() > 0
                    ? "shmem"
                    : size.preset().bounds().order(),
            size -> size.preset().bounds().devices(),
            size -> size.preset().bounds().slots() > 2 * size.pages(),
            size -> size.preset().bounds().profile().slotCache(),
            size -> size.preset().bounds().profile().device());

    private static List<StressSize> swapMachines(int lap) {
        return StressSize.ofLap(lap).stream()
                .filter(size -> size.preset().name().startsWith("stress-swap-"))
                .toList();
    }

    private static long count(List<StressSize> machines, Function<StressSize, Object> value) {
        return machines.stream().map(value).distinct().count();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 7})
    void theMachinesOfALapHaveEachPairOfValues(int lap) {
        List<StressSize> machines = swapMachines(lap);
        assertThat(machines).hasSizeLessThan(20);
        for (Function<StressSize, Object> first : SWAP_DIMENSIONS) {
            assertThat(count(machines, first)).isGreaterThan(1);
            for (Function<StressSize, Object> second : SWAP_DIMENSIONS.subList(0, SWAP_DIMENSIONS.indexOf(first))) {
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
