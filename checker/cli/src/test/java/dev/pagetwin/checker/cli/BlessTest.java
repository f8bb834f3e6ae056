package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code hunt --bless} keeps the text that somebody wrote into a committed counterexample. */
class BlessTest {
    private static final String BUG = "free-keeps-flag";
    private static final String ROOT = "pagetwin.root";

    private final String before = System.getProperty(ROOT, "");

    @TempDir
    private Path root;

    private Path file;

    @BeforeEach
    void hunt() {
        System.setProperty(ROOT, root.toString());
        assertThat(bless(1)).isEqualTo("written");
        file = CexFiles.listFilesBelow(root).get(0);
        assertThat(root.relativize(file)).isEqualTo(Path.of("counterexamples", "mte", "access", BUG + ".cex"));
    }

    @AfterEach
    void backHome() {
        System.setProperty(ROOT, before);
    }

    /** Runs {@code hunt --bless}, and returns what it did with the file. */
    private static String bless(long seed) {
        CliRun result = CliRun.of("hunt", BUG, "--bless", "--seed", seed, "--steps", 50_000);
        assertThat(result.code()).as(result.err()).isEqualTo(ExitCode.PASS);
        String row = result.out().lines().filter(line -> line.startsWith(BUG)).reduce("", (_, b) -> b);
        return row.replaceFirst(".*[a-z]  ", "");
    }

    private void edit(String from, String to) throws IOException {
        String text = Files.readString(file);
        assertThat(text).containsPattern(from);
        Files.writeString(file, text.replaceFirst(from, to));
    }

    @Test
    @Tag("slow")
    void keepsTheDescriptionWhileTheStepsAreUnchanged() throws IOException {
        edit("---\\n\\z", "why      The flag stays because nobody clears it.\n---\n");
        edit("(?m)^title .*(\\n .*)*$", "title    A better title");
        edit("(?m)^#.*(\\n#.*)*$", "# A better description");
        String edited = Files.readString(file);
        assertThat(bless(1)).isEqualTo("unchanged");
        assertThat(bless(2)).isIn("unchanged", "kept: as short, other steps");
        assertThat(file).hasContent(edited);
    }

    @Test
    @Tag("slow")
    void rewritesAFileThatDiffersInMoreThanProse() throws IOException {
        edit("(?m)^#.*(\\n#.*)*$", "# A better description");
        String edited = Files.readString(file);
        edit("(?m)^breaks .*$", "breaks   NoLostData");
        assertThat(bless(1)).isEqualTo("updated, prose kept");
        assertThat(file).hasContent(edited);
    }

    @Test
    @Tag("slow")
    void badFileIsNotOverwritten() throws IOException {
        Files.writeString(file, "mine\n");
        CliRun result = CliRun.of("hunt", BUG, "--bless");
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).startsWith("pagetwin: " + file + ":1:1: ").hasLineCount(1);
        assertThat(file).hasContent("mine\n");
    }
}
