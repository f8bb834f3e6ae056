package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.design.DesignSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code --design} with a Java file. */
@Tag("slow")
class DesignSourceTest {
    static final Path EXAMPLE = Path.of(System.getProperty("pagetwin.root"), "checker/example");
    static final String CORRECT = Directories.readLatin1(EXAMPLE.resolve("src/main/java/example/BySlot.java"));
    static final String LEAKING = CORRECT.replace("saved.remove(slot);", "");

    private static final Path STEPS = EXAMPLE.resolve("swapoff.steps");

    @TempDir
    Path tree;

    @TempDir
    Path out;

    private Path write(String file, String source) throws IOException {
        Files.createDirectories(tree.resolve(file).getParent());
        return Files.writeString(tree.resolve(file), source);
    }

    private CliRun replay(Object design) {
        return CliRun.of("replay", STEPS, "--design", design, "--out", out);
    }

    @Test
    void aFailureIsReplayedFromTheFileAndNothingIsWrittenBesideIt() throws IOException {
        Path design = write("example/BySlot.java", LEAKING);

        CliRun run = CliRun.of("check", "--design", design, "--out", out, "--html", out);

        assertThat(run.code()).isEqualTo(ExitCode.FAIL);
        assertThat(run.out()).contains("BySlot.java:22", ".cex --design " + design + "\n");
        assertThat(Directories.filesBelow(tree)).containsExactly(design);
        assertThat(Directories.filesBelow(out))
                .as("the HTML report has the source")
                .anyMatch(page -> Directories.readLatin1(page).contains("the lock refuses it"));
    }

    @Test
    void everyCommandTakesTheFile() throws IOException {
        Path design = write("example/BySlot.java", LEAKING);

        assertThat(CliRun.of("explore", "--design", design, "--features", "swap,zap", "--out", out)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        Path file = Directories.filesBelow(out).get(0);
        assertThat(CliRun.of("replay", file, "--design", design).code()).isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("show", file, "--design", design).out()).contains("BySlot.java:21");
        assertThat(CliRun.of("shrink", file, "--design", design).err()).isEmpty();
    }

    /** The file has only the exception's class, so the line has to come from the replay. */
    @Test
    void showNamesTheLineThatThrows() throws IOException {
        String source = """
                package example;
                public class Throws extends dev.pagetwin.impl.arch.mte.MteSwapTags {
                %s    @Override public void zapPte(int mm, int va, long oldPte) { int[] empty = {}; empty[mm]++; }
                }
                """;
        Path design = write("example/Throws.java", source.formatted(""));
        CliRun.of("explore", "--design", design, "--features", "swap,zap", "--out", out);
        Path file = Directories.filesBelow(out).get(0);

        write("example/Throws.java", source.formatted("\n"));
        assertThat(CliRun.of("show", file, "--design", design).words())
                .contains("goes wrong: Throws.java:4, in zapPte");
    }

    @Test
    void itCompilesWhatTheDesignNeedsFromItsTreeAndNothingElse() throws IOException {
        write("example/BySlot.java", CORRECT);
        write(
                "my/util/Sizes.java",
                "package my.util; public class Sizes { public static int of(int n) { return n; } }");
        write("my/tags/Unrelated.java", "does not compile");
        write("module-info.java", "module my {}");
        Path design = write("my/tags/Sized.java", """
                package my.tags;
                public class Sized extends example.BySlot {
                    public Sized(int size) { my.util.Sizes.of(size); }
                }""");

        assertThat(replay(design + "(8)").words()).contains("Sized(8) against", "PASS");
    }

    @Test
    void aFileOutsideTheDirectoryOfItsPackageFindsItsNeighbours() throws IOException {
        write("a (copy)/BySlot.java", CORRECT);
        Path design = write("a (copy)/Mine.java", "package example; public class Mine extends BySlot {}");

        assertThat(replay(design).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aLinkedFileFindsTheNeighboursOfItsTarget() throws IOException {
        write("real/BySlot.java", CORRECT);
        write("BySlot.java", LEAKING);
        Path target = write("real/Mine.java", "package example; public class Mine extends BySlot {}");

        assertThat(replay(Files.createSymbolicLink(tree.resolve("Mine.java"), target))
                        .code())
                .isEqualTo(ExitCode.PASS);
    }

    @Test
    void theUsersVersionOfALibraryComesBeforeOurs() throws IOException {
        Path library = write(
                "lib/picocli/CommandLine.java",
                "package picocli; public class CommandLine { public static void mine() {} }");
        DesignSource compiled = DesignSource.compile(library, List.of(), _ -> {});
        Path design = write("BySlot.java", CORRECT.replace("saved.remove", "picocli.CommandLine.mine(); saved.remove"));

        CliRun run = CliRun.of("replay", STEPS, "--design", design, "--classpath", compiled.classes());

        assertThat(run.code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void aCompileErrorIsTheMessageOfJavac() throws IOException {
        Path design = write("Mine.java", "public class Mine {\n    int count = missing;\n}\n");

        CliRun run = replay(design);

        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err().lines())
                .startsWith(design + ":2: error: cannot find symbol", "    int count = missing;", " ".repeat(16) + "^");
    }

    @Test
    void aSourceThatOverflowsTheStackOfJavacIsNoInternalError() throws IOException {
        String expression = "(".repeat(100_000) + 1 + ")".repeat(100_000);

        CliRun run = replay(write("Mine.java", "public class Mine { int count = " + expression + "; }"));

        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err().lines()).singleElement().asString().contains("javac ran out of stack");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Mine.java    | ''                                            | declares no class Mine
            my-tags.java | class Tags {}                                 | is not named after a class
            Mte.java     | package dev.pagetwin.impl.arch.mte; class Mte {} | give the design a package of its own
            Mine.java    | public class Mine {}                          | does not implement
            """)
    void aFileWithoutADesignGetsOneLine(String file, String source, String message) throws IOException {
        CliRun run = replay(write(file, source));

        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(run.err().lines()).singleElement().asString().contains(message);
    }

    @Test
    void withoutACompilerOneLineAsksForAJdk() throws IOException, InterruptedException {
        Process process = new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--limit-modules=java.base,java.logging,java.management,jdk.unsupported",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "check",
                        "--progress=none",
                        "--design=" + write("BySlot.java", CORRECT)))
                .redirectErrorStream(true)
                .start();

        assertThat(process.inputReader().lines()).singleElement().asString().contains("needs a JDK");
        assertThat(process.waitFor()).isEqualTo(ExitCode.BAD_INPUT);
    }
}
