package dev.pagetwin.checker.kernel.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of {@code src/test/c}, of which the plugin's get a fake guest. */
class PluginTest {
    /** The linker drops the functions that no test reaches, with their calls of QEMU. */
    private static final String SCRIPT =
            "cc -O1 -ffunction-sections -Wl,--gc-sections -I\"$0\" -Isrc/main/c/plugin -o \"$0/test\" \"$1\" && \"$0/test\"";

    @ParameterizedTest
    @ValueSource(strings = {"state", "monitor", "granule"})
    void passes(String part, @TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("protocol.h"), Protocol.header());
        Subprocess.Result result = new Subprocess(
                        List.of("sh", "-c", SCRIPT + " 2>&1", directory.toString(), "src/test/c/" + part + "_test.c"))
                .in(Path.of(System.getProperty("pagetwin.root"), "checker/kernel"))
                .run(directory, Duration.ofMinutes(1));
        assertThat(result.succeeded()).as("%s", result).isTrue();
    }
}
