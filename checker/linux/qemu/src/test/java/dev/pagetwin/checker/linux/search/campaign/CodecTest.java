package dev.pagetwin.checker.linux.search.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CodecTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            no-flush on mlock                    | mlock
            fold-in-place 2 on mlock             | mlock
            no-flush on mlock; lost-data on read | read; mlock
            """)
    void theEventsOfABreachAreReadBackFromItsDetail(String bugs, String calls) {
        try (Runner runner = new Runner(FakeKernel.parse(bugs))) {
            Program program = Program.parse("setup; mmap; store data=1; " + calls);
            Failure failure = runner.run(program).failures().get(0);
            String json = Codec.encode(failure);

            assertThat(failure.breachEvents()).isNotEmpty();
            assertThat(json).endsWith("\"counterFile\":null}");
            assertThat(Codec.decode(json, Failure.class, FakeVm.PAGE_SIZE)).isEqualTo(failure);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"swap slots", "hugetlb pages", "filp objects", "decrements of zswap entries", "Used in swaps"})
    void theCounterOfALeakIsReadBackFromItsSubject(String counterName) {
        try (Runner runner = new Runner(FakeKernel.parse("leak 4 " + counterName + " on mmap"))) {
            Failure leak = runner.runWithLeakCheck(Program.parse("setup; mmap")).failure();
            String json = Codec.encode(leak);

            assertThat(leak.leakCounter().name()).isEqualTo(counterName);
            assertThat(json).endsWith("\"counterFile\":null}");
            assertThat(Codec.decode(json, Failure.class, FakeVm.PAGE_SIZE)).isEqualTo(leak);
        }
    }

    @Test
    void theCounterOfALeakFitsTheGivenPageSize() {
        String json = Codec.encode(new Failure(Failure.Kind.LEAK, "hugetlb pages", 0, "message", "", null, 1));

        assertThat(Codec.decode(json, Failure.class, 16384).leakCounter().terms())
                .anyMatch(term -> term.path().contains("hugepages-32768kB"));
        assertThatThrownBy(() -> Codec.decode(json, Failure.class)).isInstanceOf(FormatException.class);
    }

    @Test
    void aFailureWithoutADetailIsRejected() {
        assertThatThrownBy(() -> Codec.decode("{\"call\":0}", Failure.class, FakeVm.PAGE_SIZE))
                .isInstanceOf(FormatException.class);
    }
}
