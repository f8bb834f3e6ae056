package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelCallGraph;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs("aarch64-linux-gnu-gcc")
class KernelCallGraphTest {
    @Test
    void findsASystemCallByItsRelocation(@TempDir Path tree) throws IOException {
        String source = """
                void call(void) {} // call
                void *const sys_call_table[4] = {0};
                const long rela[] = {(long)&sys_call_table[2], 1027, (long)call};
                """;
        ToyKernel kernel =
                ToyKernel.compile(tree, Map.of("mm/a.c", source), "mm/a.c").withImage();

        KernelCallGraph.Node call = KernelCallGraph.of(kernel.build(), kernel.tools())
                .at(kernel.ran("call").nextSetBit(0))
                .orElseThrow();

        assertThat(call.systemCalls).containsExactly(2);
        assertThat(call.addressTaken).isFalse();
    }

    @Test
    void reportsSymbolsThatCannotBeRead(@TempDir Path tree) throws IOException {
        ToyKernel kernel = ToyKernel.compile(tree, Map.of("mm/a.c", "void entry(void) {}\n"), "mm/a.c");
        Files.delete(kernel.build().vmlinux());

        assertThatThrownBy(() -> KernelCallGraph.of(kernel.build(), kernel.tools()))
                .isInstanceOf(SetupException.class)
                .hasMessageStartingWith("nm: ");
    }
}
