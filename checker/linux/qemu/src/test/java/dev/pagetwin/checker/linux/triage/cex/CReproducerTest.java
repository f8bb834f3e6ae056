package dev.pagetwin.checker.linux.triage.cex;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.model.fixture.Needs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CReproducerTest {
    private static String source(Failure.Source source, String title) {
        return CReproducer.of(KernelCexTest.cex(Failure.parseTitle(source, title)));
    }

    private static String checks(String program) {
        return Expectations.of(Program.parse(program)).stream()
                .map(ReproducerCheck::toC)
                .collect(Collectors.joining());
    }

    @Test
    void afterARaceOnlyTheRecordedValueFails() {
        assertThat(CReproducer.of(KernelCexTest.CEX))
                .contains("[2] = { .type = CALL_STG, .tag = 3 }", "{ 4, SEEN_TAG, 0, 0, 0, 0, NONE_OF, VALUES(0) }")
                .doesNotContain("#include");
        Program sequential = KernelCexTest.RACE.with(2, call -> call.with(Arg.RACE, 0));
        assertThat(ReproducerCheck.ofRecordedFailure(sequential, 4, KernelCexTest.LOST)
                        .toC())
                .contains(" ONE_OF, VALUES(3)");
    }

    @Test
    void makesTheSettingsOfTheReplayCommand() {
        String replay =
                "pagetwin linux replay --kernel 6.12 --append 'a --set b' --set '/sys/a=b c' --set /proc/sys/d=1 a.cex";
        assertThat(CReproducer.of(new KernelCex("6.12", 4096, replay, KernelCexTest.CEX.finding())))
                .contains("user_settings[] = {\n\t{ \"/sys/a\", \"b c\\n\" },\n\t{ \"/proc/sys/d\", \"1\\n\" },\n\t{}");
    }

    @Test
    void bootsWithAConsoleThatInitCanWriteTo() {
        assertThat(CReproducer.of(KernelCexTest.CEX))
                .contains("console=ttyAMA0")
                .doesNotContain("keep_bootcon");
    }

    @Test
    void aCallThatMustFailDoesNotAbandonTheRun() {
        Program program = Program.parse("setup; mprotect error=ENOMEM; mte.refusal; mmap");
        Finding finding = new Finding(program, Failure.parseTitle(Failure.Source.CRASH, "WARNING in f"));
        assertThat(CReproducer.of(new KernelCex("6.12", 4096, "pagetwin linux replay a.cex", finding)))
                .contains("[CALL_SETUP] = 1,\n\t[CALL_MMAP] = 1,\n}");
    }

    @Test
    void saysWhatItCannotSee() {
        assertThat(source(Failure.Source.PAGE_TABLES, "wrong PTE")).contains(".blind_spot = \"user space cannot see");
        assertThat(source(Failure.Source.LEAK, "leaked things")).contains(".blind_spot = \"no counter");
        assertThat(source(Failure.Source.LEAK, "leaked swap slots")).contains(".blind_spot = \"\"", "SwapFree:");
        assertThat(source(Failure.Source.CRASH, "WARNING in f")).contains(".blind_spot = \"\"");
        assertThat(source(Failure.Source.CRASH, "f: Bad swap entry")).contains(".blind_spot = \"this report");
    }

    @Test
    void aWrongCountOfPagesNeverRejectsTheRightCount() {
        assertThat(rejectedCounts(/* found= */ 2, /* right= */ 1)).containsExactly(2L, 3L, 4L);
        assertThat(rejectedCounts(/* found= */ 2, /* right= */ 4)).containsExactly(2L);
    }

    private static List<Long> rejectedCounts(long found, long right) {
        Program program = Program.parse("setup pages=4; mmap len=4; inspect walk=pagemap len=4");
        Violation.Mismatch mismatch = new Violation.Mismatch(
                Violation.Kind.WRONG_RESULT, /* page= */ 0, /* granule= */ 0, found, List.of(right));
        return ReproducerCheck.ofRecordedFailure(program, program.calls().size(), mismatch)
                .values();
    }

    @Test
    void expectsWhatTheSpecificationAllows() {
        assertThat(checks("setup pages=3; mmap len=2 mte=yes; stg len=2 granule=1 tag=3; read len=3"))
                .contains(
                        "{ 3, SEEN_TAG, 0, 1, 1, 1, ONE_OF, VALUES(3) }",
                        "{ 3, SEEN_TAG, 0, 1, 2, 255, ONE_OF, VALUES(0) }",
                        "{ 3, SEEN_FAULT, 2, 2, 0, 0, NONE_OF, VALUES(FAULT_NONE) }");
        assertThat(checks("setup; mmap; store data=7; madvise.free; load; load"))
                .contains("{ 5, SEEN_DATA, 0, 0, 0, 0, ONE_OF, VALUES(0, 7) }");
        assertThat(checks("setup; mmap prot=ro; store data=7; load"))
                .contains("{ 3, SEEN_DATA, 0, 0, 0, 0, ONE_OF, VALUES(0) }");
    }

    @Test
    @Needs("aarch64-linux-gnu-gcc")
    @Tag("slow")
    void buildsWithItsOwnCommandWhateverTheTitle(@TempDir Path directory) throws Exception {
        String compiler = "aarch64-linux-gnu-gcc";
        String source = source(Failure.Source.CRASH, "*/ not C \" %s \\");
        Files.writeString(directory.resolve("reproducer.c"), source);
        String command = source.substring(source.indexOf(compiler))
                .replace("\\\n *", "")
                .lines()
                .findFirst()
                .orElseThrow();
        Process gcc = new ProcessBuilder((command + " -Wall -Wextra").split(" +"))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(gcc.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .isEmpty();
        assertThat(gcc.waitFor()).isZero();
    }
}
