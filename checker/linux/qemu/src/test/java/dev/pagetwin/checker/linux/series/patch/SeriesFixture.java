package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;

/** An empty tree, and ways to fill it and to read a series for it. */
abstract class SeriesFixture {
    @TempDir
    Path tree;

    @TempDir
    Path scratch;

    String sh(String script) {
        var result = new Subprocess("sh", "-ec", script)
                .inDirectory(tree)
                .withEnvironment("GIT_CONFIG_GLOBAL", "/dev/null")
                .run(scratch, Duration.ofMinutes(1));
        assertThat(result.code()).as(result.err()).isZero();
        return result.out();
    }

    Series read(String spec, String stdin) {
        return SeriesReader.read(tree, spec, new ByteArrayInputStream(stdin.getBytes(ISO_8859_1)));
    }

    List<String> refusal(String spec, String stdin) {
        return catchThrowableOfType(BadInput.class, () -> read(spec, stdin)).lines();
    }

    /** A diff that creates a file. */
    static String adding(String name) {
        return "--- /dev/null\n+++ b/" + name + "\n@@ -0,0 +1 @@\n+MARKER\n";
    }
}
