package dev.pagetwin.checker.csource.wasm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class LineProbesTest {
    private final LineProbes probes = new LineProbes();

    @Test
    void probesSourceLinesButNotHeaders() {
        String assembly = """
                \t.file\t1 "/src" "store.c"
                \t.file\t2 "/src" "store.h"
                \t.loc\t1 3 0
                \tnop
                \t.loc\t2 5 0
                \tdrop
                """;
        assertThat(probes.insertProbes(assembly, Path.of("/src/store.c"), 10))
                .contains("\ti32.const\t3\n\tcall\tpt_at\n\tnop\n")
                .containsOnlyOnce("\tcall\tpt_at");
    }

    @Test
    void countsEachLoopIteration() {
        assertThat(probes.insertProbes("\tloop\n\tbr\t0", Path.of("store.c"), 1))
                .contains("\tloop\n\ti32.const\t0\n\tcall\tpt_at\n\tbr");
    }

    @Test
    void numbersProbesAcrossFiles() {
        probes.insertProbes("", Path.of("first.c"), 10);
        probes.insertProbes("", Path.of("second.c"), 5);
        assertThat(probes.locationOf(0)).isEmpty();
        assertThat(probes.locationOf(10)).isEqualTo("first.c:10");
        assertThat(probes.locationOf(11)).isEqualTo("second.c:1");
    }
}
