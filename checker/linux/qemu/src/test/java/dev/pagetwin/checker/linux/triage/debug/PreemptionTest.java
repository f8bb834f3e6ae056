package dev.pagetwin.checker.linux.triage.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PreemptionTest {
    private static List<String> lines(int... stack) {
        Map<Integer, String> functions =
                Map.of(10, "leaf", 20, "caller", 30, "entry", 40, "__schedule", 50, "preempt_schedule");
        return Preemption.of(new Hooks.InterruptedStack(3, stack), new TreeMap<>(functions))
                .lines();
    }

    @ParameterizedTest
    @CsvSource({"22, 33, 0", "22, 22, 33", "15, 22, 33"})
    void theCallerShowsOnceWithOrWithoutAFrameRecord(int link, int first, int second) {
        assertThat(lines(11, link, first, second))
                .containsExactly("Call 3 was here when call 4 began:", " leaf+0x4 (P)", " caller+0x8", " entry+0xc");
    }

    @Test
    void theSchedulerIsLeftOut() {
        assertThat(lines(11, 41, 41, 51, 22)).containsExactly("Call 3 was here when call 4 began:", " caller+0x8");
    }
}
