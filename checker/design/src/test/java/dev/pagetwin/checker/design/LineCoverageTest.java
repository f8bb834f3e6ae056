package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.design.lines.LineCoverage.LineHits;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A PASS names the lines of a design that never ran. */
class LineCoverageTest {
    private static final String BLOCKS = """
            package example;
            public class Blocks extends CountedBlocks {
                private static final int[] TABLE = table();
                private static int[] table() { return new int[1]; }
                @Override public void reserve(int head, int pages) {
                    assert pages > TABLE[0]
                        : message();
                    super.reserve(head, org.library.Numbers.same(pages));
                    if (pages > 100) {
                        new Spill().add();
                    }
                }
                private String message() { return "no pages"; }
                @Override public void free(int head, int pages) {}
                @Override public long[] save() { return words(); }
                private long[] words() { return new long[0]; }
                static class Spill {
                    void add() {}
                }
                public static class Unrelated extends CountedBlocks {}
            }
            """;

    private static final String LIBRARY = """
            package org.library;
            public class Numbers {
                public static int same(int number) {
                    if (number < 0)
                        return 0;
                    return number;
                }
            }
            """;

    private static final String ALLOCATE = "preset tiny-storage-large; mmap mte=yes; fault";

    /** A design keeps its jars open, and Windows cannot delete an open file. So mvn clean deletes this. */
    static Path classes;

    @BeforeAll
    static void compileDesigns() throws IOException {
        classes = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "designs");
        CompiledDesigns.compile(
                classes,
                Map.of(
                        "Blocks",
                        BLOCKS,
                        "Numbers",
                        LIBRARY,
                        "CountedBlocks",
                        CompiledDesigns.example("CountedBlocks"),
                        "BySlot",
                        CompiledDesigns.example("BySlot")));
        CompiledDesigns.moveToJar(classes, "org", classes.resolve("library.jar"));
    }

    private static UserDesign load(String name) throws DesignException {
        return UserDesign.load("example." + name, List.of(classes, classes.resolve("library.jar")));
    }

    @Test
    void namesOnlyTheLinesThatATestCouldRun() throws Exception {
        UserDesign design = load("Blocks");
        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, ALLOCATE)).isNull();
        assertThat(design.lineCoverage().notes())
                .containsExactly(
                        "15 of 19 lines of the design ran",
                        "never ran: Blocks.java:10 in reserve()",
                        "never ran: Blocks.java:14, all of free()",
                        "never ran: Blocks.java:17, all of Spill()",
                        "never ran: Blocks.java:18, all of add()");
    }

    @Test
    void aHookThatNoStepCallsNeverRan() throws Exception {
        UserDesign design = load("BySlot");
        assertThat(CompiledDesigns.run(design, Compare.REFINEMENT, CompiledDesigns.SWAP_OUT))
                .isNull();
        assertThat(String.join("\n", design.lineCoverage().notes()))
                .contains("all of swapRestore()")
                .doesNotContain("prepareToSwap");
    }

    @Test
    void hitsOfAnotherThreadAndCopyAreMerged() throws Exception {
        UserDesign driver = load("Blocks");
        UserDesign worker = load("Blocks");
        FutureTask<Counterexample> task =
                new FutureTask<>(() -> CompiledDesigns.run(worker, Compare.REFINEMENT, ALLOCATE));
        new Thread(task).start();
        assertThat(task.get()).isNull();
        // Only its constructors have run.
        assertThat(driver.lineCoverage().notes()).startsWith("2 of 19 lines of the design ran");

        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(worker.lineCoverage().hits());
        }
        driver.lineCoverage()
                .merge((LineHits) new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject());
        assertThat(driver.lineCoverage().notes()).startsWith("15 of 19 lines of the design ran");
    }

    @Test
    void saysSoIfThereAreNoLineNumbers(@TempDir Path stripped) throws Exception {
        CompiledDesigns.compile(stripped, Map.of("CountedBlocks", CompiledDesigns.example("CountedBlocks")), "-g:none");
        assertThat(UserDesign.load("example.CountedBlocks", List.of(stripped))
                        .lineCoverage()
                        .notes())
                .containsExactly(
                        "cannot tell which lines ran: no line numbers in example.CountedBlocks; compile with javac -g");
    }
}
