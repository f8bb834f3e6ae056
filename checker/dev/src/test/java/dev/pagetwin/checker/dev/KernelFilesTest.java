package dev.pagetwin.checker.dev;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.Ran;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.wasm.NeedsClang;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** The kernel's own files, fetched if they are not there: mvn -Pkernel. */
@NeedsClang
@EnabledIfSystemProperty(named = "pagetwin.kernel", matches = "true")
class KernelFilesTest {
    @TempDir
    private Path temp;

    private Ran files(String version) {
        List<Object> arguments =
                new ArrayList<>(List.of("sources", version, "--steps", 100_000, "--out", temp, "--allow-expired"));
        String cache = System.getProperty("pagetwin.kernel.cache", "");
        if (!cache.isEmpty()) {
            arguments.addAll(List.of("--cache", cache));
        }
        return Dev.run(arguments.toArray());
    }

    @Test
    void flagIsSetBeforeTagsIn61() {
        Ran ran = files("6.1");
        assertThat(ran.code()).isEqualTo(ExitCode.FAIL);
        assertThat(ran.out())
                .containsPattern("mteswap.c +FAIL: violates at step 11 \\(breaks FlagAfterTags\\)")
                .containsPattern("copypage.c +PASS");
        assertThat(temp.resolve("6.1/mteswap-c-tiny-swap-seed0.cex")).exists();
    }

    @Test
    void in612OnlyTheStoreOfSparcIsWrong() {
        assertThat(files("6.12").out())
                .containsPattern("mteswap.c +PASS")
                .containsPattern("mte.c +PASS")
                .containsPattern("copypage.c +PASS")
                .containsPattern("contpte.c +PASS")
                .containsPattern("adi_64.c +FAIL: crashes at step 9: .* is lost");
    }
}
