package dev.pagetwin.checker.dev;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.Ran;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.fetch.SourceTrees;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.checker.wasm.NeedsClang;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code check --source} on Debian's kernel sources, which it fetches: mvn -Pkernel. */
@NeedsClang
@EnabledIfSystemProperty(named = "pagetwin.kernel", matches = "true")
class KernelFilesTest {
    @TempDir
    private Path temp;

    private void fetch(String version) {
        String cache = System.getProperty("pagetwin.kernel.cache", "");
        new SourceTrees(
                        cache.isEmpty() ? KernelCache.standard() : KernelCache.at(Path.of(cache)),
                        new Mirror(null, Mirror.KEYRING, true),
                        line -> {})
                .unpack(version, temp.resolve("linux"));
    }

    private String check(int exitCode, String... files) {
        List<Object> arguments =
                new ArrayList<>(List.of("check", "--steps", 100_000, "--seed", 0, "--out", temp.resolve("found")));
        for (String file : files) {
            arguments.addAll(List.of("--source", temp.resolve("linux/arch").resolve(file)));
        }
        Ran ran = Ran.of(arguments.toArray());
        assertThat(ran.code()).as(ran.out() + ran.err()).isEqualTo(exitCode);
        return ran.words();
    }

    @Test
    void flagIsSetBeforeTagsIn61() {
        fetch("6.1");
        assertThat(check(ExitCode.FAIL, "arm64/mm/mteswap.c")).contains("violates at step 11", "FlagAfterTags");
        assertThat(temp.resolve("found")).isDirectoryContaining("glob:**.cex");
        check(ExitCode.PASS, "arm64/mm/copypage.c");
    }

    @Test
    void in612OnlyTheStoreOfSparcIsWrong() {
        fetch("6.12");
        check(ExitCode.PASS, "arm64/mm/mteswap.c");
        check(ExitCode.PASS, "arm64/kernel/mte.c", "arm64/mm/mteswap.c");
        check(ExitCode.PASS, "arm64/mm/copypage.c");
        check(ExitCode.PASS, "arm64/mm/contpte.c");
        assertThat(check(ExitCode.FAIL, "sparc/kernel/adi_64.c")).containsPattern("crashes at step 9: .* is lost");
    }
}
