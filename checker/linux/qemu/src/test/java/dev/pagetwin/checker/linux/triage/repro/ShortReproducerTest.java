package dev.pagetwin.checker.linux.triage.repro;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.TestOutput;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    /** The program leaks, or the kernel reports something. */
    static KernelCex cex(String text, String title) {
        Failure failure = Failure.parseTitle(
                        title.startsWith("leaked") ? Failure.Source.LEAK : Failure.Source.CRASH, title)
                .withLeakCounterFromSubject(4096);
        if (failure.kind() == Failure.Kind.REPORT) {
            String headline = "mm/a.c:1: " + title.replaceFirst(" at &.*", "");
            failure = new Failure(failure.kind(), title, 0, headline, "", null, 0);
        }
        return new KernelCex("6.12", 4096, "none", new Finding(Program.parse(text), failure));
    }

    private static ShortReproducer of(KernelCex cex) throws NoShortReproducer {
        try (Runner runner = new Runner(FakeKernel.CORRECT)) {
            return ShortReproducer.of(cex, runner);
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SETUP")
    void everyCallHasATemplateOrAReason(CallType type) {
        try {
            assertThat(CTemplates.templatesFor(Call.of(type))).isNotEmpty();
        } catch (NoShortReproducer e) {
            assertThat(e).hasMessageStartingWith("it needs ");
            return;
        }
        assertThat(ReproducerKernelTest.ROWS)
                .withFailMessage(
                        "%s has a template, so add a program that calls it to ReproducerKernelTest.ROWS", type.text())
                .containsPattern("; " + type.text() + "[ ;]");
    }

    @Test
    void aBrokenRuleGetsAShortProgramOnlyIfAReadShowsTheDamage() throws NoShortReproducer {
        Failure breach = Failure.parseTitle(Failure.Source.MONITOR, "NoStaleTranslation in f");
        KernelCex cex =
                new KernelCex("6.12", 4096, "none", new Finding(Program.parse("setup; mmap; store data=3"), breach));
        assertThatThrownBy(() -> of(cex)).hasMessageContaining("no wrong value");
        try (Runner runner = new Runner(FakeKernel.parse("no-flush on store; lost-data on read"))) {
            assertThat(ShortReproducer.of(cex, runner).source()).contains("lost data", "report(value == 3)");
        }
    }

    @Test
    void aWarningInTheFileOfACounterNeedsARead() throws NoShortReproducer {
        Program program = Program.parse("setup; mmap");
        try (Runner runner = new Runner(FakeKernel.parse("warning-in-read show on mmap"))) {
            Finding finding =
                    new Finding(program, runner.runWithLeakCheck(program).failure());
            KernelCex cex = KernelCex.parse("a.cex", new KernelCex("6.12", 4096, "none", finding).print());

            assertThat(of(cex).source())
                    .containsSubsequence("in_child(1)", "counter(\"" + LeakCounter.RED_ZONE_FILE, "report(!warned())");
            assertThat(CReproducer.of(cex)).contains(".blind_spot = \"the failure needs a read");
        }
    }

    @Test
    void theReadmeExampleIsShortAndTurnsOffOnlyTheNamedDevice() throws NoShortReproducer {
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

    @Test
    void eachAllocationOfAnInjectedCallFailsInAChildOfItsOwn() throws NoShortReproducer {
        assertThat(of(cex("setup; mmap mte=yes map=shared; madvise.pageout fail-nth=3; ldg", LOST_TAG))
                        .source())
                .containsSubsequence(
                        "CONFIG_FAULT_INJECTION",
                        "if (!with_each_failure(14))\n\t\treturn report(1);",
                        "memfd_create",
                        "fail_nth(nth);\n\t(void)ERROR_OF(madvise(",
                        "fail_nth(0);",
                        "if (value == 1)\n\t\treturn 0;",
                        "return report(0);");
    }

    @Test
    void aVisibleCallIsRepeatedAfterItsInjectedFailure() throws NoShortReproducer {
        assertThat(of(cex("setup; mmap; mprotect mte=yes fail-nth=1; ldg", LOST_TAG))
                        .source())
                .containsSubsequence(
                        "int error = ERROR_OF(mprotect(", "fail_nth(0);", "if (error)\n\t\tCHECK(mprotect(");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup; mmap mte=yes; stg tag=1 race=1; madvise.pageout; ldg | a race
            setup; mmap mte=yes; madvise.pageout fail-nth=1; load fail-nth=1; ldg | injected failures in several calls
            setup limit=64 zswap=yes; mmap mte=yes; ldg | a memory cgroup
            setup; mmap mte=yes; numa.scan; ldg | numa.scan, which acts on the whole machine
            """)
    void saysWhatAnOrdinaryProgramCannotDo(String program, String reason) {
        assertThatThrownBy(() -> of(cex(program, LOST_TAG))).hasMessage("it needs " + reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NOT_OK | ok 1 a | passes
            NOT_OK | 1..1 | gives no result
            OK | not ok 1 a | fails
            OK | ok 1 a # SKIP needs swap | is skipped (needs swap)
            """)
    void onlyTheWantedResultConfirms(TestOutput.KtapResult wanted, String output, String found) {
        assertThatThrownBy(() -> Reproducers.requireResult(wanted, output, "here"))
                .hasMessage("an ordinary program " + found + " here");
    }

    @ParameterizedTest
    @ValueSource(strings = {"store data=2", "madvise.pageout", "reclaim"})
    void furtherCallsBringOutTheDamageOfABrokenRule(String call) throws NoShortReproducer {
        Failure breach = Failure.parseTitle(Failure.Source.MONITOR, "DirtyStateIsKept in f");
        KernelCex cex =
                new KernelCex("6.12", 4096, "none", new Finding(Program.parse("setup; mmap; store data=1"), breach));
        try (Runner runner = new Runner(FakeKernel.parse("lost-data on " + call + ", read"))) {
            assertThat(ShortReproducer.of(cex, runner).source()).contains("lost data");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            leaked committed memory | now += counter("/proc/meminfo", "Committed_AS:");
            leaked uncharges of committed memory | now -= counter("/proc/meminfo", "Committed_AS:");
            WARNING: possible recursive locking detected at &a | logged("WARNING: possible recursive locking detected")
            leaked kmalloc-128 objects | now += counter("/sys/kernel/slab/kmalloc-128/
            stack dump in f | logged("f")
            stall in munmap | never ending
            """)
    void aParentLooksForWhatNoCallReturns(String title, String code) throws NoShortReproducer {
        assertThat(of(cex("setup; mmap", title)).source()).contains(code, "in_child(");
    }

    @Test
    void aParentLooksForMoreThanTheWordsBeforeATasksName() throws NoShortReproducer {
        Failure report = new Failure(
                Failure.Kind.REPORT,
                "WARNING: a task still has locks held!",
                0,
                "WARNING: init/47 still has locks held!",
                "",
                null,
                0);
        KernelCex cex = new KernelCex("6.12", 4096, "none", new Finding(Program.parse("setup; mmap"), report));

        assertThat(of(cex).source()).contains("logged(\"still has locks held\")");
    }

    @Test
    void aLeakKeepsItsIdentityOnAnotherPageSize() {
        Failure leak = Failure.parseTitle(Failure.Source.LEAK, "leaked swap slots");

        assertThat(leak.withLeakCounterFromSubject(4096).sameAs(leak.withLeakCounterFromSubject(16384)))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "stall in f, 1..1, true",
        "stall in f, ok 1 a, false",
        "WARNING in f, 1..1, false",
        "leaked pages, 1..1, false"
    })
    void onlyACrashIsConfirmedByAProgramThatDoesNotEnd(String title, String output, boolean confirmed) {
        assertThat(Reproducers.hasStoppedKernel(cex("setup", title).finding().failure(), output))
                .isEqualTo(confirmed);
    }
}
