package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fuzz.Failure;
import dev.pagetwin.checker.kernel.fuzz.Finding;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.target.ExitCode;
import dev.pagetwin.spec.syscall.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Fetches stock 6.12 and runs fixed programs on it, which can lose only their own tags. */
@EnabledIfSystemProperty(
        named = "pagetwin.kernel",
        matches = "true",
        disabledReason = "downloads QEMU and boots a kernel; run with -Pkernel")
class StockKernelTest {
    private static final String PROGRAM =
            "setup; mmap mte=yes; store data=1; stg tag=3; read; madvise.pageout; swapoff; read";

    private final String directory = System.getProperty("pagetwin.kernel.cache", "");
    private final KernelCache cache = directory.isEmpty() ? KernelCache.standard() : KernelCache.at(Path.of(directory));

    private Ran run(int code, Object... arguments) {
        Ran ran = Ran.of(Stream.concat(Stream.of(arguments), Stream.of("--cache", cache.root()))
                .toArray());
        assertThat(ran.code()).as(ran.toString()).isEqualTo(code);
        return ran;
    }

    /** Each needs its own code in the executor, which would otherwise fail unnoticed, as a SKIP. */
    @Test
    void theRarerSettingsAndCallsWork(@TempDir Path temp) throws IOException {
        Program program = Program.parse(
                "setup pages=2 below=1 tagged=yes origin=44 sealed=yes; mmap len=2 map=shared mte=yes;"
                        + "store len=2 data=1; stg tag=3; migrate node=1; numa.scan; mprotect prot=ro; read len=2; file.udmabuf off=1");
        Finding finding =
                new Finding(program, new Failure(Failure.Source.OBSERVATION, "lost tags", 7, "none", "", null));
        Path file = Files.writeString(temp.resolve("rare.cex"), new KernelCex("6.12", 4096, "none", finding).print());
        assertThat(run(ExitCode.PASS, "replay", file, "--kernel=6.12").out()).contains("PASS: 1 PASS");
    }

    @Test
    void anInjectedBugIsDetectedAndShrunk(@TempDir Path temp) throws IOException {
        Finding finding = new Finding(
                Program.parse(PROGRAM),
                new Failure(Failure.Source.OBSERVATION, "lost tags", 7, "at swapoff", "", null));
        Path file =
                Files.writeString(temp.resolve("swapoff.cex"), new KernelCex("6.12", 4096, "none", finding).print());
        assertThat(run(ExitCode.PASS, "replay", file, "unuse-forgets-restore", "--kernel=6.12")
                        .out())
                .contains("PASS: 2 PASS");

        Path image = temp.resolve("Image");
        run(ExitCode.PASS, "dev", "inject", "--kernel=6.12", "--out", image);
        Path modules = cache.kernel("6.12").modules();
        assertThat(run(ExitCode.FAIL, "replay", file, "unuse-forgets-restore", "--kernel", image, "--modules", modules)
                        .out())
                .contains("lost tags at call 7", "FAIL: 2 FAIL");

        run(ExitCode.PASS, "shrink", file, "--kernel", image, "--modules", modules);
        assertThat(KernelCex.parse("shrunk", Files.readString(file))
                        .finding()
                        .program()
                        .calls())
                .hasSizeLessThan(7);
    }
}
