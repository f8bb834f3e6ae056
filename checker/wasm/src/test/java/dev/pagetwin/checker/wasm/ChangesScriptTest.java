package dev.pagetwin.checker.wasm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The exit code of {@code bench/changes.sh}, with a one-function tree and a fake checker. */
class ChangesScriptTest {
    private static final Path SCRIPT = Path.of(System.getProperty("pagetwin.root", ".."), "checker/bench/changes.sh");

    @ParameterizedTest
    @CsvSource({
        "swapoff,     echo FAIL: x; exit 1, 0, 1 of 1 caught",
        "swapoff,     echo PASS: x,            1, 0 of 1 caught",
        "swapoff,     echo no clang; exit 2,    1, no clang",
        "no such fix, echo FAIL: x; exit 1, 2, ONLY: found"
    })
    void passesOnlyIfEverySeededBugIsCaught(String only, String checker, int code, String text, @TempDir Path tree)
            throws Exception {
        Files.createDirectory(tree.resolve("mm"));
        Files.writeString(tree.resolve("mm/swapfile.c"), "void unuse_pte(void)\n{\n\tarch_swap_restore();\n}\n");
        Path fake = Files.writeString(tree.resolve("pagetwin"), "#!/bin/sh\n" + checker + "\n");
        assertThat(fake.toFile().setExecutable(true)).isTrue();
        ProcessBuilder builder = new ProcessBuilder("bash", SCRIPT.toString(), "fixes", tree.toString());
        builder.environment().put("PAGETWIN", fake.toString());
        builder.environment().put("ONLY", only);

        Process script = builder.redirectErrorStream(true).start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(script.waitFor()).as(output).isEqualTo(code);
        assertThat(output).contains(text);
    }
}
