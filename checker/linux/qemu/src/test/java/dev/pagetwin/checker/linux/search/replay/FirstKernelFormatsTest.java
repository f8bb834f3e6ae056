package dev.pagetwin.checker.linux.search.replay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.Litmus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Opens the first committed file of each format, as it was then. Never regenerate them. */
class FirstKernelFormatsTest {
    private static final Path FILES =
            Path.of(System.getProperty("pagetwin.root"), "checker/linux/qemu/src/test/resources/first-formats");

    @Test
    void programOfSystemCallsOpens() throws IOException {
        String text = Files.readString(FILES.resolve("swapoff-restores-no-tags.cex"));
        KernelCex cex = KernelCex.parse("first.cex", text);
        assertThat(cex.print()).isEqualTo(text.replace("pagetwin replay", "pagetwin linux replay"));
    }

    @Test
    void litmusTestOpens() throws IOException {
        Litmus test = Litmus.parse("fork.litmus", Files.readString(FILES.resolve("fork.litmus")));
        assertThat(test.labels()).containsSubsequence("out", "copied", "parent", "child");
        assertThat(test.cases()).hasSize(4);
        assertThat(test.claims()).hasSize(3);
    }
}
