package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.setup.KernelConfig;
import org.junit.jupiter.api.Test;

class MemoryOptionsTest {
    @Test
    void theDefaultConfigNeedsNoParameter() {
        assertThat(MemoryOptions.of(KernelConfig.defaultFragment())
                        .withCmaAtLeast(96)
                        .parameters(96))
                .isEmpty();
    }

    @Test
    void androidsOptionsAreOnWithCmaInTheFirstNode() {
        assertThat(MemoryOptions.of(KernelConfig.android())
                        .withCmaAtLeast(96)
                        .parameters(192)
                        .split(" "))
                .contains(
                        "init_on_alloc=1",
                        "page_poison=0",
                        "cma=96M@1024M-1216M",
                        "keep_mglru=1",
                        "kasan.stacktrace=off");
    }

    @Test
    void reportsWhatTheGuestSays() {
        String log = "cma: Reserved 32 MiB\nheap alloc:on\nkasan: ready (hw-tags, mode=async)";
        assertThat(MemoryOptions.describeActiveOptions(log, "0x0003\n", "/dev/zram0"))
                .containsExactly(
                        "init_on_alloc", "32 MB of CMA", "MGLRU", "swap on zram", "KASAN with hardware tags (async)");
        assertThat(MemoryOptions.describeActiveOptions("heap alloc:off", "0x0002\n", "/dev/ram0"))
                .allMatch(phrase -> phrase.startsWith("no "));
    }
}
