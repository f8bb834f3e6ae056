package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs("aarch64-linux-gnu-gcc")
class SourceLookupTest {
    private static final Map<String, String> FILES = Map.of(
            "mm/a.c", """
            static inline __attribute__((always_inline)) void inner(void)
            {
                asm volatile("nop");
            }
            void outer(void)
            {
                inner();
                asm volatile("nop");
            }
            """,
            "mm/b.S", "twin:\n nop\n ret\n",
            "mm/c.S", "twin:\n nop\n nop\n ret\nend:\n ret\n");

    private ToyKernel kernel;
    private SourceLookup lookup;

    @BeforeEach
    void compile(@TempDir Path tree) throws IOException {
        kernel = ToyKernel.compile(tree, FILES, "mm/a.c", "mm/b.S", "mm/c.S");
        lookup = new SourceLookup(kernel.build(), ToyKernel.TOOLS);
    }

    @Test
    void aReturnAddressGetsTheLineOfItsCallAndOfWhatIsInlinedThere() {
        assertThat(lookup.withSourceLines("Call trace:\n outer+0x4/0xc\n unknown+0x4/0x8"))
                .isEqualTo("Call trace:\n inner mm/a.c:3 [inline]\n outer+0x4/0xc mm/a.c:7\n unknown+0x4/0x8");
    }

    @Test
    void theProgramCounterIsExact() {
        assertThat(lookup.withSourceLines("pc : outer+0x4/0xc\n outer+0x4/0xc (P)"))
                .isEqualTo("pc : outer+0x4/0xc mm/a.c:8\n outer+0x4/0xc (P) mm/a.c:8");
    }

    @Test
    void distinguishesSameNamedFunctionsOnlyBySize() {
        assertThat(lookup.withSourceLines(" twin+0x4/0x8\n twin+0x4/0xc\n twin+0x4"))
                .isEqualTo(" twin+0x4/0x8 mm/b.S:2\n twin+0x4/0xc mm/c.S:2\n twin+0x4");
    }

    @Test
    void aFailureOfTheToolsKeepsTheReport() throws IOException {
        Files.delete(kernel.build().vmlinux());
        assertThat(lookup.withSourceLines(" outer+0x4/0xc")).startsWith(" outer+0x4/0xc\nno line numbers: nm: ");
    }
}
