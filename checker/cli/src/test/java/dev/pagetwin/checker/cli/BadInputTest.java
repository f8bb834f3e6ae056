package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bad input gives exit code 2 and one line that explains it, and no other output. */
class BadInputTest {
    private static final String BUG = "unuse-forgets-restore";

    @TempDir
    private Path temp;

    private static void assertBadInput(String line, Object... args) {
        CliRun result = CliRun.of(args);
        assertThat(result.err()).isEqualTo(line + System.lineSeparator());
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    /** Every message about an option ends with where to read on. */
    private static void usage(String args, String message) {
        String command = "pagetwin " + args.replaceFirst("^(\\w+).*", "$1");
        assertBadInput(command + ": " + message + "; see " + command + " --help", (Object[]) args.split(" "));
    }

    @Test
    void badTimesStepsAndSeedsNameTheExpectedValue() {
        String time = " is not a time (expected a number and ms, s, m or h, such as 30s or 2m)";
        usage("check --for x", "Invalid value for option '--for': 'x'" + time);
        usage("check --for 0s", "Invalid value for option '--for': '0s'" + time);
        usage(
                "check --steps -1",
                "Invalid value for option '--steps': '-1' is not a number of steps "
                        + "(expected a number from 1 on, such as 2000000)");
        usage(
                "check --seed x",
                "Invalid value for option '--seed': 'x' is not a seed (expected a whole number, such as 1)");
    }

    @Test
    void otherBadOptionsNameTheExpectedValue() {
        usage("check --for 1s --steps 1", "--for=TIME, --steps=N are mutually exclusive (specify only one)");
        usage("check --bogus", "found '--bogus', but this command has no such option");
        usage("check extra", "found 'extra', expected an option");
        usage("shrink", "Missing required parameter: 'FILE'");
        usage("replay", "Missing required parameter: 'FILE|DIR'");
    }

    @Test
    void unknownCommand() {
        assertBadInput(
                "pagetwin: found 'chek', expected a command; did you mean check or help? see pagetwin --help", "chek");
    }

    @Test
    void unknownPreset() {
        assertBadInput(
                "pagetwin: --preset: found 'vast', expected a preset; see pagetwin list presets",
                "check",
                "--preset",
                "vast");
        assertBadInput(
                "pagetwin: --preset: found 'tiny-unmp', expected a preset; did you mean tiny-unmap? see pagetwin list presets",
                "list",
                "ops",
                "--preset",
                "tiny-unmp");
    }

    @Test
    void suggestsTheClosestName() {
        assertBadInput(
                "pagetwin: --design: found 'mtee', expected a design, a .java file or a class; did you mean mte? see pagetwin list designs",
                "check",
                "--design",
                "mtee");
        assertBadInput(
                "pagetwin: FILE: found 'unuse-forget', expected a file or the name of a bug; did you mean "
                        + "unuse-forgets-restore? see pagetwin list bugs",
                "show",
                "unuse-forget");
        assertBadInput(
                "pagetwin: help: found 'shrnk', expected a command; did you mean shrink? see pagetwin help",
                "help",
                "shrnk");
    }

    @Test
    void missingFile() {
        Path file = temp.resolve("a.cex");
        String line = "pagetwin: " + file + ": cannot be read, no such file";
        assertBadInput(line, "show", file);
        assertBadInput(line, "shrink", file);
        assertBadInput(line, "replay", file);
    }

    @Test
    void directoryInPlaceOfAFile() {
        assertBadInput("pagetwin: " + temp + ": found a directory, expected a counterexample file", "show", temp);
    }

    @Test
    void directoryWithoutCounterexamples() {
        assertBadInput("pagetwin: " + temp + ": has no .cex or .steps file", "replay", temp);
        assertBadInput("pagetwin: " + temp + ": has no .cex or .steps file", "check", "--counterexamples", temp);
        Path missing = temp.resolve("none");
        assertBadInput("pagetwin: " + missing + ": no such directory", "check", "--counterexamples", missing);
    }

    @Test
    void fileThatIsNoCounterexample() throws IOException {
        Path file = Files.writeString(temp.resolve("a.cex"), "cex 3\n");
        CliRun result = CliRun.of("replay", temp);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err())
                .startsWith("pagetwin: " + file + ":1:5: found ")
                .contains("expected")
                .hasLineCount(1);
        assertThat(CliRun.of("check", "--counterexamples", temp)).isEqualTo(result);
        assertThat(CliRun.of("show", file)).isEqualTo(result);
    }

    @Test
    void reportsEachBadFileOnItsOwnLine() throws IOException {
        Files.writeString(temp.resolve("a.cex"), "");
        Files.writeString(temp.resolve("b.cex"), "cex 2\n");
        CliRun result = CliRun.of("replay", temp);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err().lines())
                .hasSize(2)
                .allMatch(line -> line.matches("pagetwin: .*[ab]\\.cex:\\d+:\\d+: found .*"));
    }

    @Test
    void unwritableOut() throws IOException {
        Path file = Files.writeString(temp.resolve("file"), "");
        Path out = file.resolve("out");
        String line = "pagetwin: " + out + ": cannot be written to, " + file + " is not a directory";
        assertBadInput(line, "check", "--counterexamples", temp, "--out", out);
    }

    @Test
    void missingDesignClass() {
        assertBadInput(
                "pagetwin: design no.Such: no such class on the class path [" + temp + "]",
                "check",
                "--design",
                "no.Such",
                "--classpath",
                temp);
        Path jar = temp.resolve("no.jar");
        assertBadInput(
                "pagetwin: class path " + jar + ": not a readable file or directory",
                "check",
                "--design",
                "no.Such",
                "--classpath",
                jar);
        assertBadInput(
                "pagetwin: --classpath without --design: expected the name of a class on it",
                "check",
                "--classpath",
                temp);
    }

    @Test
    void classThatDoesNotImplementADesign() {
        assertBadInput(
                "pagetwin: design java.lang.String: does not implement dev.pagetwin.impl.arch.ArchHooks, PageTableHooks or TagStorageHooks",
                "check",
                "--design",
                "java.lang.String");
    }

    @Test
    void designWithoutAPublicConstructor() {
        String name = Closed.class.getName();
        assertBadInput("pagetwin: design " + name + ": has no public constructor", "check", "--design", name);
    }

    @Test
    void counterexampleOfAnUnknownBug() throws IOException {
        CliRun.committed(temp, BUG);
        Path file = temp.resolve(BUG + ".cex");
        Files.writeString(file, Files.readString(file).replace("bug      " + BUG, "bug      gone"));
        String line = file + ": there is no seeded bug gone; see pagetwin list bugs";
        assertBadInput("pagetwin: " + line, "shrink", file);
        CliRun replay = CliRun.of("replay", file);
        assertThat(replay.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(replay.err()).contains(line);
    }

    @Test
    void printsAStackTraceOnRequest() {
        assertThat(CliRun.of("help", "nope", "--stack-trace").err())
                .contains("at dev.pagetwin.checker.cli.HelpCommand");
    }

    @Test
    void errorsStayOnOneLine() {
        assertThat(CliRun.of("help", "a\nb\u001b[31m\u202ec").err())
                .hasLineCount(1)
                .contains("'a b?[31m?c'");
    }

    /** A design without a public constructor. */
    public static final class Closed extends MteSwapTags {
        private Closed() {}
    }

    @Test
    void listFilterMustMatchAnOperation() {
        assertBadInput(
                "pagetwin: list ops: found 'mmop', expected a part of an operation's name", "list", "ops", "mmop");
        assertBadInput("pagetwin: mmap: has no effect with list bugs", "list", "bugs", "mmap");
    }

    @Test
    void aCheckTakesOneDesign() {
        assertThat(CliRun.of("check", "--design=adi", "--design=mte").err()).contains("--design: is given 2 times");
    }

    @Test
    void aBadStepFileHasNoVerdict() throws IOException {
        CliRun result = CliRun.of("replay", Files.writeString(temp.resolve("t.steps"), "# nothing"), "--out", temp);

        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.out()).isEmpty();
    }
}
