package dev.pagetwin.checker.linux.triage.cex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KernelCexTest {
    static final Program RACE =
            Program.parse("setup pages=2; mmap len=2 mte=yes; stg tag=3; migrate len=2 node=1 race=1 delay=900; ldg");
    static final Violation.Mismatch LOST = new Violation.Mismatch(Violation.Kind.LOST_TAGS, 0, 0, 0, List.of(3L));
    static final KernelCex CEX =
            cex(new Failure(Failure.Kind.LOST_TAGS, "", 4, "read tag 0, expected 3", "Call trace:\n\n f+0x4", LOST, 0));

    static KernelCex cex(Failure failure) {
        return new KernelCex("6.12", 4096, "pagetwin linux replay a.cex", new Finding(RACE, failure));
    }

    private static KernelCex find(String text) {
        return KernelMail.find("mail", text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void roundTrips() {
        assertThat(KernelCex.parse("a", CEX.print())).isEqualTo(CEX);
        for (Failure.Kind kind : Failure.Kind.values()) {
            boolean named = kind.compareTo(Failure.Kind.LEAK) >= 0
                    || Failure.of(kind, 0, "").source() == Failure.Source.BASE;
            String subject = named ? "subject" : "";
            String rule = kind == Failure.Kind.INVARIANT || kind == Failure.Kind.BREACH ? subject : "";
            long amount = kind == Failure.Kind.LEAK ? 4 : 0;
            KernelCex cex = cex(
                    new Failure(kind, subject, 0, "message", "", null, amount, List.of(), rule, null, List.of(), null));
            assertThat(KernelCex.parse("a", cex.print())).isEqualTo(cex);
            assertThat(find("Hello,\n" + cex.print())).isEqualTo(cex);
        }
    }

    @Test
    void theRuleAndTheCounterFileAreReadBack() {
        KernelCex cex = cex(new Failure(
                Failure.Kind.BREACH,
                "NoStaleTranslation in f",
                0,
                "message, while reading /proc/vmstat",
                "",
                null,
                0,
                List.of(),
                "NoStaleTranslation",
                "/proc/vmstat",
                List.of(),
                null));
        assertThat(KernelCex.parse("a", cex.print())).isEqualTo(cex);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"swap slots", "hugetlb pages", "filp objects", "decrements of zswap entries", "Used in swaps"})
    void theCounterOfALeakIsReadBack(String counterName) {
        try (Runner runner = new Runner(FakeKernel.parse("leak 4 " + counterName + " on mmap"))) {
            Program program = Program.parse("setup; mmap");
            Failure leak = runner.runWithLeakCheck(program).failure();
            KernelCex live = new KernelCex("6.12", FakeVm.PAGE_SIZE, "none", new Finding(program, leak));
            KernelCex saved = KernelCex.parse("a", live.print());

            assertThat(leak.leakCounter().name()).isEqualTo(counterName);
            assertThat(saved).isEqualTo(live);
            assertThat(CReproducer.of(saved)).isEqualTo(CReproducer.of(live)).contains("\t{ \"" + counterName);
        }
    }

    @Test
    void theCounterOfALeakFitsThePageSizeOfTheFile() {
        Finding leak = new Finding(RACE, new Failure(Failure.Kind.LEAK, "hugetlb pages", 0, "message", "", null, 1));
        KernelCex saved = KernelCex.parse("a", new KernelCex("6.12", 16384, "none", leak).print());

        assertThat(saved.finding().failure().leakCounter().terms())
                .anyMatch(term -> term.path().contains("hugepages-32768kB"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"no-flush on mlock", "fold-in-place 2 on mlock"})
    void theStaleTranslationsOfABreachAreReadBack(String bug) {
        try (Runner runner = new Runner(FakeKernel.parse(bug))) {
            Program program = Program.parse("setup; mmap; store data=1; mlock");
            Finding breach = new Finding(program, runner.run(program).failure());
            KernelCex live = new KernelCex("6.12", FakeVm.PAGE_SIZE, "none", breach);
            KernelCex saved = KernelCex.parse("a", live.print());

            assertThat(saved.finding().failure().breachEvents())
                    .isEqualTo(breach.failure().breachEvents());
            assertThat(KernelCexPage.html(saved))
                    .isEqualTo(KernelCexPage.html(live))
                    .contains("<b>stale</b> frame");
        }
    }

    @Test
    void committedFilesAreCanonicalAndHarmless() throws IOException {
        List<Path> files =
                Directories.filesBelow(LinuxCounterexamples.directory().resolve("syscalls"));
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            String text = Files.readString(file);
            KernelCex cex = KernelCex.parse(file.toString(), text);
            assertThat(cex.print()).isEqualTo(text);
            assertThat(cex.finding().failure().mayBeSecurityBug())
                    .as("%s", file)
                    .isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "syscalls 1,syscalls 2,1",
        "4096,big,3",
        "4096,0,3",
        "4096,4095,3",
        "pages=2,pages=0,6",
        "mmap,map,7",
        "tag=3,tag=16,8",
        "mte=yes,mte=no,8",
        "race=1,race=2,9",
        "observation,guess,12",
        "call      4,call      5,14",
        "allowed=3,allowed=-,16",
        "lost_tags,lost,16"
    })
    void errorsNameTheLine(String good, String bad, int line) {
        String text = CEX.print().replace(good, bad);
        assertThatThrownBy(() -> KernelCex.parse("a", text))
                .isInstanceOf(BadInput.class)
                .hasMessageMatching("a:" + line + ": found .*, expected .*");
        assertThatThrownBy(() -> find("Hello,\n\n" + text.replaceAll("(?m)^", "> ")))
                .hasMessageStartingWith("mail:" + (line + 2) + ": found ");
    }

    @Test
    void truncatedFilesAreRejected() {
        for (int end = 0; end < CEX.print().indexOf("message"); end++) {
            String text = CEX.print().substring(0, end);
            assertThatThrownBy(() -> KernelCex.parse("a", text)).as(text).isInstanceOf(BadInput.class);
        }
    }

    @Test
    void isFoundInMails() {
        String quoted = "Hello,\n" + CEX.print().replaceAll("(?m)^", "> > ") + "\nThanks\n";
        assertThat(List.of(
                        quoted,
                        quoted.replace("\n", "\r\n"),
                        "Content-Transfer-Encoding: quoted-printable\n\n" + quoted.replace("=", "=3D=\n"),
                        quoted.replace(" race", "\n> > race"),
                        quoted.replace("tag=3\n", "tag=3\n\nWhy 3?\n\n"),
                        "Hello,\n" + CEX.print() + "-- \nsignature",
                        "Content-Transfer-Encoding: base64\n\n"
                                + Base64.getMimeEncoder()
                                        .encodeToString(CEX.print().getBytes(StandardCharsets.UTF_8))))
                .allSatisfy(mail -> assertThat(find(mail)).isEqualTo(CEX));
        assertThat(find("cex 2\n")).isNull();
    }

    @Test
    void textShowsARaceInColumnsAndExplainsOnlyItsOwnTerms() {
        assertThat(KernelCexText.lines(CEX))
                .anyMatch(line -> line.matches(" +3  migrate .*\\|"))
                .anyMatch(line -> line.endsWith("| !  4  ldg mm=A va=0"))
                .anyMatch(line -> line.startsWith("  node="))
                .noneMatch(line -> line.startsWith("  data=") || line.length() > 78);
    }

    @Test
    void textHasNoLongLineOrControlCharacter() {
        String hostile = "\u001b[2J" + "x".repeat(200);
        assertThat(KernelCexText.lines(cex(new Failure(Failure.Kind.REPORT, hostile, 0, hostile, hostile, null, 0))))
                .allMatch(line -> line.matches("[ -~]{0,78}"));
    }
}
