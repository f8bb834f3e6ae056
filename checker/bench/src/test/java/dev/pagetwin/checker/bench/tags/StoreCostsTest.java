package dev.pagetwin.checker.bench.tags;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The memory that each tag store uses is the same on every machine. */
class StoreCostsTest {
    @Test
    void bytesOfASmallRunArePinned() throws IOException {
        assertThat(new StoreCosts(1, 5000, 256, 1).table().stream().skip(1).map(StoreCostsTest::withoutTimes))
                .containsExactly(
                        "all-zero slab 138.5 108% -",
                        "all-zero compressed 9.8 8% -",
                        "all-zero spilled 47.5 37% 96.0",
                        "all-zero map 183.3 143% -",
                        "one-tag slab 138.5 108% -",
                        "one-tag compressed 9.8 8% -",
                        "one-tag spilled 47.5 37% 96.0",
                        "one-tag map 183.3 143% -",
                        "scudo slab 138.5 108% -",
                        "scudo compressed 53.8 42% -",
                        "scudo spilled 47.5 37% 96.0",
                        "scudo map 183.3 143% -",
                        "stack slab 138.5 108% -",
                        "stack compressed 41.1 32% -",
                        "stack spilled 47.5 37% 96.0",
                        "stack map 183.3 143% -",
                        "adversarial slab 138.5 108% -",
                        "adversarial compressed 139.6 109% -",
                        "adversarial spilled 47.5 37% 96.0",
                        "adversarial map 183.3 143% -");
    }

    /** The first five words of a row. */
    private static String withoutTimes(String line) {
        assertThat(line.split(" +")).hasSize(8);
        return String.join(" ", List.of(line.split(" +")).subList(0, 5));
    }
}
