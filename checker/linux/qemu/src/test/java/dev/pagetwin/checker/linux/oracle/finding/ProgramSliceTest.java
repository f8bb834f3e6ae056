package dev.pagetwin.checker.linux.oracle.finding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgramSliceTest {
    private static final String START = "setup pages=4; mmap len=2; ";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            store; store va=1; read                   | store; read
            store; store va=1; mremap to=3; read va=3 | store; mremap to=3; read va=3
            """)
    void keepsWhatCanAffectThePagesOfTheLastStep(String calls, String kept) {
        Program program = Program.parse(START + calls);
        assertThat(ProgramSlice.of(program, program.calls().getLast().range())).isEqualTo(Program.parse(START + kept));
    }
}
