package dev.pagetwin.checker.linux.cli.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class SavesTest {
    @TempDir
    private Path root;

    private Saves saves;

    private Path write(String name) {
        Output.write(root.resolve(name), name);
        return root.resolve(name);
    }

    private void watch(Path tree, List<Path> kernelFiles, Path... tests) {
        saves = new Saves(new Watch.Inputs(List.of(tests), tree, kernelFiles));
        saves.start();
    }

    private Saves.Changes next() {
        return saves.await(Thread.currentThread()::isInterrupted);
    }

    @AfterEach
    void close() {
        saves.close();
    }

    @Test
    void seesEachWayToSave() throws IOException {
        Path test = write("d/a.litmus");
        Path link = Files.createSymbolicLink(root.resolve("link.litmus"), write("elsewhere/b.litmus"));
        watch(null, List.of(), test, link);
        Files.writeString(test, "in place");
        assertThat(next().tests()).containsExactly(test);
        Files.move(write("draft"), test, StandardCopyOption.ATOMIC_MOVE);
        assertThat(next().tests()).containsExactly(test);
        Directories.delete(root.resolve("d"));
        write("elsewhere/b.litmus");
        assertThat(next().tests()).containsExactly(link);
        write("d/a.litmus");
        assertThat(next().tests()).containsExactly(test);
    }

    @Test
    void findsNewTestsInADirectory() throws IOException {
        Path old = write("d/old.litmus");
        watch(null, List.of(), root.resolve("d"));
        write("d/old.litmus~");
        Files.createSymbolicLink(root.resolve("d/.#old.litmus"), Path.of("the lock of Emacs"));
        Path added = write("d/e/new.litmus");
        assertThat(next().tests()).containsExactly(added);
        assertThat(saves.tests()).containsExactly(added, old);
    }

    @Test
    void followsEachFileOfAProgram() {
        Path program = Path.of(write("main.c") + " " + write("lib/util.c") + " -n 3");
        watch(null, List.of(), program, write("a.litmus"));
        for (String file : List.of("lib/util.c", "lib/new.h")) {
            write(file);
            assertThat(next().tests()).containsExactly(program);
        }
    }

    @Test
    void followsOnlyTheSourcesOfATree() {
        write("mm/Makefile");
        watch(root, List.of());
        Stream.of(
                        "mine.c",
                        "mm/a.o",
                        "mm/.a.c.swp",
                        "mm/Makefile~",
                        "mm/4913",
                        "mm/junit.xml",
                        "mm/lost-0123abcd.cex",
                        "mm/lost-0123abcd.c",
                        "include/generated/a.h")
                .forEach(this::write);
        write("mm/new/a.c");
        assertThat(next().kernelFiles()).containsExactly(Path.of("mm/new/a.c"));
        write("mm/new/Kconfig");
        assertThat(next().kernelFiles()).containsExactly(Path.of("mm/new/Kconfig"));
    }

    @Test
    void followsTheSeriesAndTheConfig() throws IOException {
        write("git/HEAD");
        Output.write(root.resolve("linux/.git"), "gitdir: " + root.resolve("git") + "\n");
        Path patch = write("patches/1.patch");
        watch(root.resolve("linux"), List.of(write("config"), root.resolve("patches")));
        for (String name : List.of("config", "git/logs/HEAD")) {
            Path file = write(name);
            assertThat(next().kernelFiles()).containsExactly(file);
        }
        Files.delete(patch);
        assertThat(next().kernelFiles()).containsExactly(patch);
    }
}
