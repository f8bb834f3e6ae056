package dev.pagetwin.checker.linux.series.coverage;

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
    void reportsSymbolsThatCannotBeRead(@TempDir Path tree) throws IOException {
        ToyKernel kernel = ToyKernel.compile(tree, Map.of("mm/a.c", "void entry(void) {}\n"), "mm/a.c");
        Files.delete(kernel.build().vmlinux());

        assertThatThrownBy(() -> KernelCallGraph.of(kernel.build(), kernel.tools()))
                .isInstanceOf(SetupException.class)
                .hasMessageStartingWith("nm: ");
    }
}
