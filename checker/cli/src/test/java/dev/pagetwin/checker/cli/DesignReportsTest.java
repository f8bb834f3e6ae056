package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the reports make of a design's messages and lines, and of a design that is too large. */
class DesignReportsTest {
    @TempDir
    private Path directory;

    private Path design(String statement) throws IOException {
        return Files.writeString(
                Files.createDirectories(directory.resolve("src")).resolve("Noisy.java"), """
                public class Noisy extends dev.pagetwin.impl.arch.mte.Mte {
                    @Override
                    public boolean prepareToSwap(int pfn, int slot) {
                        %s
                    }
                    public void swapRestore(int slot, int pfn) {}
                    public void swapInvalidatePage(int slot) {}
                    public void swapInvalidateArea(int type) {}
                    public boolean expectedTags(int mm, int va, int slot, byte[] out) { return false; }
                }
                """.formatted(statement));
    }

    private CliRun run(String command, Object design, Object... options) throws IOException {
        Path steps = Files.writeString(
                directory.resolve("a.steps"),
                "profile device=sync\nmmap mte=yes\nfault\nstg tag=1\nreclaim.add-to-swap\nreclaim.unmap\n"
                        + "reclaim.writeback\nreclaim.drop\n");
        List<Object> arguments = new ArrayList<>(List.of(command, steps, "--design", design));
        arguments.addAll(List.of(options));
        return CliRun.of(arguments.toArray());
    }

    @Test
    void everyReportEscapesControlCharacters() throws IOException {
        Path design = design("throw new IllegalStateException(\"a\\033[2J\\007\\233\\177\\u202ez\");");
        List<String> reports = new ArrayList<>();
        for (String option : List.of("--ktap", "--junit-xml", "--sarif")) {
            Path file = directory.resolve("report" + option);
            reports.add(run("replay", design, "--out", directory, option, file).out());
            reports.add(Files.readString(file));
        }
        reports.add(run("replay", design, "--out", directory, "--json").out());
        reports.add(run("show", design, "--json").out());
        reports.add(run("show", design).out());
        assertThat(reports)
                .allSatisfy(text -> assertThat(text).contains("[2J").doesNotContainPattern("[\\p{C}&&[^\\r\\n]]"));
    }

    @Test
    void sarifPointsAtTheDesignsLineFromTheRootOfTheRepository() throws IOException {
        Files.createDirectory(directory.resolve(".git"));
        Path sarif = directory.resolve("a.sarif");
        run("replay", design("throw new IllegalStateException();"), "--out", directory, "--sarif", sarif);
        assertThat(firstLocation(Files.readString(sarif))).contains("\"src/Noisy.java\"", "\"startLine\":4");
        run("replay", design("return true;"), "--out", directory, "--sarif", sarif);
        assertThat(firstLocation(Files.readString(sarif))).contains("\"src/Noisy.java\"");
    }

    @Test
    void sarifHasWhatGitHubRequiresOfAFailureWithoutAFile() {
        String sarif = Json.text(Sarif.of("pagetwin check", List.of(TestResult.of("search", Verdict.FAIL, ""))));
        assertThat(firstLocation(sarif)).contains("\"uri\":\"pagetwin\"", "\"startLine\":1");
        assertThat(sarif).contains("\"fullDescription\"", "\"help\"").doesNotContain("\"text\": \"\"");
    }

    private static String firstLocation(String sarif) {
        JsonObject result = first(first(JsonParser.parseString(sarif), "runs"), "results");
        return first(result, "locations").toString();
    }

    private static JsonObject first(JsonElement parent, String array) {
        return parent.getAsJsonObject().getAsJsonArray(array).get(0).getAsJsonObject();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Noisy.java", "Helper.java"})
    void refusesAHugeSourceInOneLine(String name) throws IOException {
        Path design = design("return Helper.SAVES;");
        try (RandomAccessFile sparse =
                new RandomAccessFile(design.resolveSibling(name).toFile(), "rw")) {
            sparse.setLength(1 << 30);
        }
        assertRefused(run("show", design), name + ": found 1073741824 bytes, expected a Java file of at most 4194304");
    }

    @Test
    void refusesAHugeClassInOneLine() throws IOException {
        try (RandomAccessFile sparse =
                new RandomAccessFile(directory.resolve("Huge.class").toFile(), "rw")) {
            sparse.setLength(1 << 30);
        }
        assertRefused(run("show", "Huge", "--classpath", directory), "found more than 16777216 bytes");
    }

    @Test
    void refusesThousandsOfParenthesesInOneLine() throws IOException {
        String nested = "(".repeat(20_000) + "true" + ")".repeat(20_000);
        Path design = design("return " + nested + ";");
        assertRefused(run("show", design), "javac ran out of stack");
        for (String name : List.of(design + nested, "a.Pool" + nested, "mte" + nested)) {
            assertRefused(run("show", name), "characters, expected at most 1000");
        }
    }

    private static void assertRefused(CliRun result, String reason) {
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).hasSizeLessThan(300).contains(reason);
    }
}
