package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErrorsTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            setup file=disk; mmap map=shared; mprotect mte=yes error=EINVAL, true
            setup sealed=yes; truncate error=EPERM, true
            setup; truncate error=EPERM, false
            setup; munlock error=ENOMEM, true
            setup; munlock error=EINVAL, false
            setup pages=2; mmap; mlock len=2 error=ENOMEM, false
            setup; munlock error=ENOMEM race=1; sleep, false
            setup; sleep race=1; munlock error=ENOMEM, false
            setup; munlock error=ENOMEM fail-nth=1, false
            """)
    void anErrorIsDefinedOnlyWhereItIsCertain(String text, boolean defined) {
        Program program = Program.parse(text);
        assertThat(program.withoutUndefinedCalls().equals(program)).isEqualTo(defined);
    }
}
