package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class DetourTest {
    private static final Path EXECUTOR =
            Path.of(System.getProperty("pagetwin.root"), "checker/linux/qemu/src/main/c/executor");

    @Test
    void eachDetourHasABitInAResult() {
        for (Detour detour : Detour.values()) {
            assertThat(Detour.inMask(1 << detour.ordinal())).containsExactly(detour);
        }
    }

    @Test
    void theExecutorReportsEachDetour() {
        String source = Directories.filesBelow(EXECUTOR).stream()
                .map(Directories::readLatin1)
                .collect(Collectors.joining());
        assertThat(Detour.values())
                .filteredOn(detour -> !source.contains("DETOUR_" + detour))
                .isEmpty();
    }
}
