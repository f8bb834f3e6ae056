package dev.pagetwin.checker.linux.repro;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.vm.FakeKernel;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Violation.Kind;
import dev.pagetwin.spec.syscall.Violation.Mismatch;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ShortReproducerTest {
    private static final Mismatch LOST_TAG = new Mismatch(Kind.LOST_TAGS, 0, 0, 0, List.of(1L));

    /** The last call has the wrong value. */
    static KernelCex cex(String text, Mismatch wrong) {
        Program program = Program.parse(text);
        Failure.Kind kind = Failure.Kind.valueOf(wrong.kind().name());
        return new KernelCex(
                "6.12",
                4096,
                "none",
                new Finding(program, new Failure(kind, "", program.calls().size(), "", "", wrong, 0)));
    }

    private static ShortReproducer of(KernelCex cex) throws NoShortForm {
        try (Runner runner = new Runner(FakeKernel.CORRECT)) {
            return ShortReproducer.of(cex, runner);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SETUP")
    void everyCallHasATemplateOrAReason(CallType type) {
        try {
            assertThat(CTemplates.of(Call.of(type))).isNotEmpty();
        } catch (NoShortForm e) {
            assertThat(e).hasMessageStartingWith("it needs ");
            return;
        }
        assertThat(ReproducerKernelTest.ROWS)
                .withFailMessage(
                        "%s has a template, so add a program that calls it to ReproducerKernelTest.ROWS", type.text())
                .containsPattern("; " + type.text() + "[ ;]");
    }

    @Test
    void aBrokenRuleGetsAShortProgramOnlyIfAReadShowsTheDamage() throws NoShortForm {
        Failure breach = Failure.titled(Failure.Source.MONITOR, "NoStaleTranslation in f");
        KernelCex cex =
                new KernelCex("6.12", 4096, "none", new Finding(Program.parse("setup; mmap; store data=3"), breach));
        assertThatThrownBy(() -> of(cex)).hasMessageContaining("no wrong value");
        try (Runner runner = new Runner(FakeKernel.parse("no-flush on store; lost-data on read"))) {
            assertThat(ShortReproducer.of(cex, runner).source()).contains("lost data", "report(value == 3)");
        }
    }

    @Test
    void theReadmeExampleIsShortAndTurnsOffOnlyTheNamedDevice() throws NoShortForm {
        ShortReproducer program = of(cex("setup; mmap mte=yes; stg tag=1; madvise.pageout; swapoff; read", LOST_TAG));
        assertThat(program.source().lines()).hasSizeLessThanOrEqualTo(100);
        assertThat(program.source())
                .containsSubsequence(
                        "KTAP version 1",
                        "HWCAP2_MTE",
                        "info.freeswap",
                        "device = argv",
                        "swapoff(device)",
                        "report(value == 1)")
                .doesNotContain("SPDX", "/dev/", "/sys/", "/proc/");
        assertThat(program.argumentsWith("/dev/a")).containsExactly("/dev/a");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup; mmap mte=yes; stg tag=1 race=1; madvise.pageout; ldg | a race
            setup; mmap mte=yes; madvise.pageout fail-nth=1; ldg | an injected failure
            setup limit=64 zswap=yes; mmap mte=yes; ldg | a memory cgroup
            setup; mmap mte=yes; compact; ldg | compact, which acts on the whole machine
            """)
    void saysWhatAnOrdinaryProgramCannotDo(String program, String reason) {
        assertThatThrownBy(() -> of(cex(program, LOST_TAG))).hasMessage("it needs " + reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FAIL | ok 1 a | passes
            FAIL | 1..1 | gives no result
            PASS | not ok 1 a | fails
            PASS | ok 1 a # SKIP needs swap | is skipped (needs swap)
            """)
    void onlyTheWantedResultConfirms(Verdict wanted, String output, String found) {
        assertThatThrownBy(() -> Reproducers.require(wanted, output, "here"))
                .hasMessage("an ordinary program " + found + " here");
    }
}
