package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of {@code src/test/c}, where the plugin's tests get a fake guest. */
@Needs({"cc", "nm"})
class PluginTest {
    /** The linker drops the functions that no test reaches, with their calls of QEMU. */
    private static final String SCRIPT =
            "cc -O1 -ffunction-sections -Wl,--gc-sections -I\"$0\" -Isrc/main/c/plugin -o \"$0/test\" \"$1\" && \"$0/test\"";

    /** Each file may use only those before it. */
    private static final List<String> LAYERS =
            List.of("host", "snapshot", "guest", "fastpath", "state", "monitor", "footprint", "hooks", "plugin");

    private static final Path MODULE = Path.of(System.getProperty("pagetwin.root"), "checker/linux/qemu");

    /**
     * Links one file of the plugin. The file sees no header of a later file, and the linker must find all but QEMU's
     * and GLib's symbols.
     */
    private static final String LINK_SCRIPT = """
            cp src/main/c/plugin/qemu.h "src/main/c/plugin/$1".[ch] "$0" && cd "$0" &&
            cc -fPIC -c "$1.c" && cc -shared -o all.so *.o && nm -u all.so > undefined &&
            ! grep -Ev ' w |@| qemu_plugin_| g_' undefined""";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"state", "monitor", "guest", "granule"})
    void unitTestsInCPass(String part) throws IOException {
        run(SCRIPT, "src/test/c/" + part + "_test.c");
    }

    @Test
    @Tag("slow")
    void filesHaveNoDependencyCycle() throws IOException {
        assertThat(MODULE.resolve("src/main/c/plugin").toFile().list((_, name) -> name.endsWith(".c")))
                .hasSameSizeAs(LAYERS);
        for (String layer : LAYERS) {
            run(LINK_SCRIPT, layer);
        }
    }

    /** On arm64 hosts char is unsigned, and x86's intrinsics are missing. This needs the fetched tools. */
    @Test
    @Tag("qemu")
    void compilesForArm64Hosts() throws IOException {
        Setup setup = SnapshotTest.setup();
        String script = """
        '%sgcc' -O2 -Wall -Wtype-limits -Werror -shared -fPIC -I"$0" -o "$0/plugin.so" src/main/c/plugin/*.c \
        --sysroot="$1" -B"$1/usr/lib/aarch64-linux-gnu" -idirafter "$1/usr/include/aarch64-linux-gnu" \
        -idirafter "$1"/usr/include""";
        run(script.formatted(setup.toolchain().prefix()), setup.libc().toString());
    }

    private void run(String script, String argument) throws IOException {
        Files.writeString(directory.resolve("protocol.h"), ProtocolHeader.text());
        Subprocess.Result result = new Subprocess(List.of("sh", "-c", script + " 2>&1", directory.toString(), argument))
                .inDirectory(MODULE)
                .run(directory, Duration.ofMinutes(1));
        assertThat(result.succeeded()).as("%s: %s", argument, result).isTrue();
    }
}
