package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShowKernelCexTest {
    private Path mail;
    private Path out;

    @BeforeEach
    void writeMail(@TempDir Path directory) throws IOException {
        Program program = Program.parse(
                "setup pages=4; mmap len=4 map=shared; fork child=B; munmap mm=B va=1; store data=7; load");
        Violation.Mismatch value = new Violation.Mismatch(Violation.Kind.LOST_DATA, 0, 0, 0, List.of(7L));
        Failure failure = new Failure(Failure.Kind.LOST_DATA, "", 5, "read 0", "<script>f+0x4", value, 0);
        String text = new KernelCex("6.12", 4096, "pagetwin linux replay", new Finding(program, failure)).print();
        mail = Files.writeString(directory.resolve("mail"), text.replaceAll("(?m)^", "> "));
        out = directory.resolve("out");
    }

    @Test
    void printsTextAndJson() {
        assertThat(LinuxCli.of("show", mail).out()).contains("!  5  load", "FAIL: lost data at call 5");
        JsonObject json = JsonParser.parseString(
                        LinuxCli.of("show", mail, "--json", "--c", out).out())
                .getAsJsonObject();
        assertThat(json.getAsJsonArray("calls")).hasSize(5);
        assertThat(json.get("failure").toString()).contains("\"allowed\":[7]");
        assertThat(out).content().contains("ONE_OF, VALUES(7)");
    }

    @Test
    void htmlShowsVmasValuesAndTheStack() throws IOException {
        assertThat(LinuxCli.of("show", mail, "--html", out).code()).isZero();
        Document page = Jsoup.parse(Files.readString(out));
        assertThat(page.select("#call-3").text())
                .isEqualTo("3 munmap mm=B va=1 VMAs of B: 0 rw shared off=0; 2-3 rw shared off=2");
        assertThat(page.select(".note").text()).contains("no kernel ran");
        assertThat(page.select(".fails #call-5 .split").text()).isEqualTo("expected data 7 read data 0");
        assertThat(page.select("#stack").text()).isEqualTo("<script>f+0x4");
    }

    @Test
    void neverOffersTheFilesOwnCommand() throws IOException {
        Files.writeString(mail, Files.readString(mail).replaceFirst("replay    .*", "replay    echo MARKER"));
        String command = "pagetwin linux replay --kernel IMAGE FILE.cex";
        assertThat(LinuxCli.of("show", mail).out()).contains(command).doesNotContain("MARKER");
        assertThat(LinuxCli.of("show", mail, "--json", "--html", out).out())
                .contains(command)
                .doesNotContain("MARKER");
        assertThat(out).content().contains(command).doesNotContain("MARKER");
        assertThat(LinuxCli.of("show", mail, "--c", out).code()).isZero();
        assertThat(out).content().doesNotContain("echo MARKER");
    }

    @Test
    void rejectsStepLevelOptions() {
        CliRun result = LinuxCli.of("show", mail, "--itf", out);
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("--itf: has no effect");
        assertThat(out).doesNotExist();
    }

    @Test
    void translatesStepLevelFiles() {
        assertThat(LinuxCli.of("show", "unuse-forgets-restore", "--c", out).code())
                .isZero();
        assertThat(out)
                .content()
                .contains(".type = CALL_SWAPOFF")
                .containsPattern("SEEN_TAG, .* ONE_OF, VALUES\\([1-9]");
    }
}
