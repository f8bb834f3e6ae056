package dev.pagetwin.checker.linux.triage.cex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Result;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class CReproducerTest {
    private static final String STORES_A_TAG = """
            cex 2
            id       made-up
            title    a made-up difference
            design   mte
            bug      none
            bounds   tiny-unuse mms=1 vas=1 pages=2 slots=1 granules=%d tags=2 data=1
            profile  save=writeback slotcache=off device=sync
            compare  state
            verdict  diverges
            breaks   ProgramReadsItsTags
            minimal  3 of 3 steps, shortest possible
            source   hand-written steps
            ---
            # A stores a tag.
            1   mmap    mm=A va=v0 len=1 prot=rw mte=yes    = ok
            2   fault   mm=A va=v0 write=yes page=p0        = ok
            3   stg     mm=A va=v0 granule=0 tag=1          = ok
            ---
            diverge  step 3
              page p0 / tags   spec 1   impl 0
            ---
            """;

    private static String source(Failure.Source source, String title) {
        return CReproducer.of(
                KernelCexTest.cex(Failure.parseTitle(source, title).withLeakCounterFromSubject(4096)));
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

    /** Harmless steps that only store a tag, with a made-up difference in the tags of their page. */
    private static Counterexample withTags(String specTags, String implTags) throws CexException {
        Counterexample cex = Counterexamples.parse("made-up.cex", STORES_A_TAG.formatted(specTags.length()));
        Divergence divergence = new Divergence(
                FailureClass.DIVERGENCE,
                cex.steps().size(),
                List.of(new Difference("page p0 / tags", specTags, implTags)),
                /* broken= */ List.of());
        List<Result> results =
                cex.steps().stream().map(Counterexample.Step::result).toList();
        return cex.withRun(new Run(cex.ops(), results, divergence), cex.minimal());
    }

    static Stream<Arguments> foreignTags() {
        return Stream.of(
                arguments("1000", "0200"),
                arguments("1" + "0".repeat(255), "2" + "0".repeat(255)),
                arguments("1" + "0".repeat(255), "02" + "0".repeat(254)),
                arguments("1".repeat(256), "2".repeat(256)),
                arguments("1".repeat(256), "0".repeat(255) + "2"));
    }

    @ParameterizedTest
    @MethodSource("foreignTags")
    void refusesAForeignTagInAnyGranule(String specTags, String implTags) throws CexException {
        Counterexample cex = withTags(specTags, implTags);
        assertThatThrownBy(() -> CReproducer.of(cex))
                .isInstanceOf(Untranslatable.class)
                .hasMessageContaining("another owner's data or tags");
    }

    static Stream<String> lostTags() {
        return Stream.of("1100", "0".repeat(200) + "7" + "0".repeat(55), "1".repeat(32), "12".repeat(128));
    }

    @ParameterizedTest
    @MethodSource("lostTags")
    void acceptsTagsThatAreKnownToBeOnlyLost(String specTags) throws CexException, Untranslatable {
        Counterexample cex = withTags(specTags, "0".repeat(specTags.length()));
        assertThat(CReproducer.of(cex)).contains("CALL_STG");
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
