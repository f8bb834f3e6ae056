package dev.pagetwin.checker.kernel.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.syscall.Program;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SliceTest {
    private static final String START = "setup pages=4; mmap len=2; ";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            store; store va=1; read                   | store; read
            store; store va=1; mremap to=3            | store; mremap to=3
            store; store va=1; mremap to=3; read va=3 | store; mremap to=3; read va=3
            store; store va=1; compact                | store; store va=1; compact
            """)
    void keepsWhatCanAffectThePagesOfTheLastStep(String calls, String kept) {
        assertThat(Slice.ofLastStep(Program.parse(START + calls))).isEqualTo(Program.parse(START + kept));
    }

    @Test
    void aTailKeepsTheProcessesAndMappingsThatItNeeds() {
        assertThat(Slice.tail(Program.parse(START + "store; fork child=B; mlock; read mm=B"), 1))
                .isEqualTo(Program.parse(START + "fork child=B; read mm=B"));
    }
}
