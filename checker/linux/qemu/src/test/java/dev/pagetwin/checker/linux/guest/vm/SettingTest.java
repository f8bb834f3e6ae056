package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingTest {
    @Test
    void splitsAtTheFirstEqualsSign() {
        assertThat(Setting.parse(List.of(
                        "/sys/block/zram0/recomp_algorithm=algo=lz4 priority=1",
                        "/proc/sys/vm/swappiness=0",
                        "/sys/kernel/mm/transparent_hugepage/defrag=never")))
                .extracting(Setting::line)
                .containsExactly("algo=lz4 priority=1\n", "0\n", "never\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /sys/a | expected PATH=VALUE
            /sys/a=" | expected PATH=VALUE
            vm.swappiness=1 | below /sys or /proc/sys
            /proc/self/comm=a | below /sys or /proc/sys
            /sys/../dev/zram0=a | below /sys or /proc/sys
            /sys/kernel/mm/ksm//run=1 | below /sys or /proc/sys
            /sys/kernel/mm/ksm/./run=1 | below /sys or /proc/sys
            /sys/kernel/mm/ksm/run=1 | would not hold
            /sys/module/zswap/parameters/enabled=1 | would not hold
            /sys/kernel/mm/lru_gen/enabled=y | would not hold
            /proc/sys/vm/nr_hugepages=1 | would not hold
            /sys/devices/virtual/block/zram0/disksize=1M | would not hold
            """)
    void refusesWithTheReason(String argument, String reason) {
        assertThatThrownBy(() -> Setting.parse(List.of(argument)))
                .isInstanceOf(BadInput.class)
                .hasMessageStartingWith("--set " + argument + ": ")
                .hasMessageContaining(reason);
    }

    @Test
    void rejectsSettingsTooLargeForThePlugin() {
        String longest = "/sys/a=" + "1".repeat(Protocol.SETTING_LINE_SIZE - 2);
        assertThat(Setting.parse(Collections.nCopies(Protocol.MAX_SETTINGS, longest)))
                .hasSize(Protocol.MAX_SETTINGS);
        assertThatThrownBy(() -> Setting.parse(List.of(longest + "1"))).hasMessageContaining("too long");
        assertThatThrownBy(() -> Setting.parse(Collections.nCopies(Protocol.MAX_SETTINGS + 1, longest)))
                .hasMessage("--set: is given 65 times, and the limit is 64");
    }

    @ParameterizedTest
    @CsvSource({"enabled", "hugepages-64kB/enabled", "hugepages-64kB/shmem_enabled"})
    void takesTheSwitchOfAThpSize(String file) {
        assertThat(Setting.parse(List.of("/sys/kernel/mm/transparent_hugepage/" + file + "=always")))
                .hasSize(1);
    }
}
