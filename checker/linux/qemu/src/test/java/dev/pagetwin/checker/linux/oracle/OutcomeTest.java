package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Signals;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Traces;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OutcomeTest {
    @Test
    void aPausedProgramIsJudgedFromItsPauseOnUnlessItsSetupHasChanged() {
        Map<Trace, CallJudge.Prefix> prefixes = new HashMap<>();
        Trace path = Traces.paused(Traces.paused(Traces.paused(Traces.printed(""), 0), 0), 0);
        assertThat(Outcome.judge(Program.parse("setup; mmap; mlock"), path, 4096, prefixes)
                        .isPaused())
                .isTrue();
        Program program = Program.parse("setup; mmap; mlock; vmlck");
        assertThat(Outcome.judge(program, Traces.paused(path, 1), 4096, prefixes)
                        .judgedCalls())
                .isEqualTo(3);
        assertThat(Outcome.judge(program, Traces.paused(path, 0), 4096, prefixes)
                        .failure()
                        .call())
                .isEqualTo(3);
        Program unchecked = Program.parse("setup unchecked=yes; mmap; mlock; vmlck");
        assertThat(Outcome.judge(unchecked, Traces.paused(path, 0), 4096, prefixes)
                        .failure())
                .isNull();
    }

    @ParameterizedTest
    @CsvSource({"-22,EINVAL", "-40,ELOOP", "-133,EHWPOISON", "-999,-999", "7,7"})
    void anErrorHasItsName(long result, String name) {
        Outcome outcome =
                Outcome.judge(Program.parse("setup; mmap"), Traces.diedAfter(1, result), 4096, new HashMap<>());
        assertThat(outcome.failure().message()).isEqualTo("returned " + name + ", expected 0");
    }

    @ParameterizedTest
    @CsvSource({"0x87,was killed by SIGBUS", "0x1f,was killed by SIGSYS", "0x300,exited with code 3"})
    void aWaitStatusIsDecoded(long status, String ending) {
        assertThat(Signals.ending(status)).isEqualTo(ending);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup hugetlb=4; mmap | 1 | -12 | the hugetlb pool ran out
            setup hugetlb=4; mmap | 1 | -22 | wrong result
            setup; mmap | 1 | -12 | wrong result
            setup unchecked=yes; mmap race=1; fork child=B | 2 | -12 | fork failed
            setup unchecked=yes; mmap race=1; fork child=B | 2 | 0 | process died
            """)
    void excusesOnlyShortagesThatTheTestCaused(String program, int call, long result, String expected) {
        Outcome outcome = Outcome.judge(Program.parse(program), Traces.diedAfter(call, result), 4096, new HashMap<>());
        assertThat(
                        outcome.failure() == null
                                ? outcome.whyAbandoned()
                                : outcome.failure().title())
                .isEqualTo(expected);
    }
}
