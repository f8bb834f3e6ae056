package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Help, bad input, interrupts and unwritable files of the maintainers' commands. */
class MaintainerCommandsTest {
    private static final String BUG = "adi-save-does-nothing";

    @TempDir
    private Path directory;

    private Object[] words(String line) {
        return Stream.of(line.split(" "))
                .map(word -> word.replace("BUG", BUG).replace("TEMP", directory.toString()))
                .toArray();
    }

    @Test
    void huntIsHiddenButHasHelp() {
        assertThat(CliRun.of("help").out()).contains("  check ").doesNotContain("  hunt ");
        String help = CliRun.of("hunt", "--help").out();
        assertThat(help).contains("Example", "  pagetwin hunt", "Exit codes:");
        assertThat(help.lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    hunt | hunt: expected the names of bugs, or --all
                    hunt --all BUG | hunt: expected the names of bugs, or --all
                    hunt nope | hunt: found 'nope', expected a seeded bug
                    hunt --all --compare x | 'x' is not one of state, refinement, results, progress; see pagetwin hunt --help
                    hunt BUG --out /dev/null/out | /dev/null is not a directory
                    """)
    void badInputGetsOneLine(String line, String message) {
        CliRun result = CliRun.of(words(line));
        assertThat(result.err()).hasLineCount(1).contains(message);
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    @Test
    void outputFitsATerminal() {
        assertThat(CliRun.of("hunt", BUG, "--steps", 50_000).out().lines())
                .isNotEmpty()
                .allMatch(text -> text.length() <= Wrap.WIDTH);
    }

    @Test
    @Tag("slow")
    void huntRepeatsWithTheSameSeed() throws IOException {
        Object[] args = words("hunt BUG free-keeps-flag --seed 3 --steps 50000 --json --out TEMP");
        CliRun first = CliRun.of(args);
        assertThat(first.code()).isEqualTo(ExitCode.PASS);
        String file = Files.readString(directory.resolve(BUG + ".cex"));
        assertThat(untimed(CliRun.of(args))).isEqualTo(untimed(first));
        assertThat(directory.resolve(BUG + ".cex")).hasContent(file);
    }

    private static JsonObject untimed(CliRun result) {
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        json.remove("timing");
        return json;
    }

    @Test
    void huntThatFindsNothingIsInconclusive() {
        CliRun result = CliRun.of("hunt", "unuse-forgets-restore", "--steps", 3, "--quiet");
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).isEqualTo("INCONCLUSIVE: 0 of 1 bug found" + System.lineSeparator());
    }

    @Test
    void anInterruptedHuntReportsPartialResults() {
        CliRun result = CliRun.interrupted("hunt", BUG, "--seed", "1");
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).endsWith("INCONCLUSIVE: 0 of 1 bug found, interrupted before 1 bug\n");
    }

    /** A dangling link stands where the directory should be, which only shows when a file is written. */
    private Path blocked() throws IOException {
        return Files.createSymbolicLink(directory.resolve("link"), directory.resolve("missing"));
    }

    @Test
    void aCounterexampleThatCannotBeWrittenIsPrinted() throws IOException {
        CliRun result = CliRun.of("hunt", BUG, "--seed", "1", "--steps", "50000", "--out", blocked());
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.out()).contains("cex 2 ", "PASS: 1 of 1 bug found");
        assertThat(result.err().lines()).singleElement().asString().contains(BUG + ".cex: cannot be written");
        assertThat(temporaries()).isEmpty();
    }

    @Test
    void theOtherOutputsAreWritten() throws IOException {
        Path junit = directory.resolve("j.xml");
        CliRun result = CliRun.of(
                "hunt",
                BUG,
                "--seed",
                "1",
                "--steps",
                "50000",
                "--ktap",
                blocked().resolve("k"),
                "--junit-xml",
                junit);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(junit).content().contains("testsuite");
        assertThat(result.out()).contains("PASS: 1 of 1 bug found");
        assertThat(result.err().lines()).singleElement().asString().contains("k: cannot be written");
        assertThat(temporaries()).isEmpty();
    }

    private List<String> temporaries() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.map(Path::toString)
                    .filter(name -> name.endsWith(".tmp"))
                    .toList();
        }
    }
}
