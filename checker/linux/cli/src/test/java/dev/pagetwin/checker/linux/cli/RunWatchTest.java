package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.pagetwin.checker.cli.Watching;
import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code linux run --watch} from a save to its report. */
@Tag("slow")
@Timeout(300)
@Needs("patch")
class RunWatchTest {
    @TempDir
    private Path root;

    private FakeLinux linux;
    private Watching watching;

    @BeforeEach
    void createTree() throws IOException {
        linux = new FakeLinux(root, "warning old_bug on mlock len=7");
    }

    @AfterEach
    void stop() throws Exception {
        if (watching != null) {
            watching.interrupt();
        }
        System.clearProperty(FakeLinux.PATH_PROPERTY);
        linux.close();
    }

    private Object[] options() {
        return new Object[] {"--patch=series.mbox", "--out=new", "--threads=1", root.resolve("tests")};
    }

    private String watch(Object... more) throws InterruptedException {
        Object[] options = Stream.concat(Stream.of(options()), Stream.of(more)).toArray();
        System.setProperty(FakeLinux.PATH_PROPERTY, linux.path());
        watching = new Watching(LinuxCli.line(linux.line(root, "run", options)));
        return watching.next();
    }

    private void write(String file, String text) {
        // Output would refuse to change an input of the running command.
        assertThatNoException()
                .isThrownBy(() -> AtomicFile.write(root.resolve(file), text.getBytes(StandardCharsets.UTF_8)));
    }

    private String save(String file, String text) throws InterruptedException {
        write(file, text);
        return watching.next();
    }

    private String freshRun(String test) {
        write("tests/a.litmus", test);
        return linux.run(root, "run", options()).out().strip();
    }

    /** A guest of the fake runs in a directory of its own below the cache. */
    private List<ProcessHandle> guests() {
        return ProcessHandle.current().children().filter(this::runsInCache).toList();
    }

    private boolean runsInCache(ProcessHandle process) {
        try {
            return Path.of("/proc/" + process.pid() + "/cwd").toRealPath().startsWith(root.toRealPath());
        } catch (IOException ended) {
            return false;
        }
    }

    @Test
    void keptGuestsAnswerAsFreshOnesAlsoAfterAPanicOrAKill() throws Exception {
        write("series.mbox", FakeLinux.patch("mm: unmap", "munmap", FakeLinux.seed("panic new_bug on munmap len=5")));
        String failed = freshRun("mmap\nmunmap len=5");
        String passed = freshRun("mmap");
        assertThat(failed).contains("FAIL", "new_bug");
        assertThat(passed).contains("the calls ran no changed line");

        assertThat(watch()).isEqualTo(passed);
        List<ProcessHandle> booted = guests();
        assertThat(save("tests/a.litmus", "mmap\nmunmap")).contains("the calls ran mm/munmap.c:");
        assertThat(guests()).hasSize(2).hasSameElementsAs(booted);
        assertThat(save("tests/a.litmus", "mmap\nmunmap len=5")).isEqualTo(failed);
        assertThat(save("tests/a.litmus", "mmap")).isEqualTo(passed);
        for (ProcessHandle guest : guests()) {
            guest.destroyForcibly();
            guest.onExit().join();
        }
        assertThat(save("tests/a.litmus", "mmap\nmunmap len=5")).isEqualTo(failed);
        assertThat(watching.interrupt()).isEqualTo(ExitCode.FAIL);
        assertThat(guests()).isEmpty();
    }

    @Test
    void survivesMistakesAndFollowsTheTree() throws Exception {
        write("series.mbox", FakeLinux.patch("mm: unmap", "munmap", "count(mm);"));
        write("tests/a.litmus", "mmapp");
        write("tests/b.litmus", "mmap\nmunmap len=5");
        assertThat(watch()).contains("a.litmus:1:1: found 'mmapp'").containsSubsequence("b.litmus:", "PASS");
        assertThat(save("tests/a.litmus", "mmap")).containsSubsequence("a.litmus:", "PASS");
        assertThat(save("tests/a.litmus", "mmap len=2")).contains("PASS").doesNotContain("b.litmus");
        assertThat(save("linux/mm/bug.c", "\terror();\n")).contains("mm/bug.c:1:2: error");
        assertThat(guests()).isEmpty();
        assertThat(save("linux/mm/bug.c", FakeLinux.seed("warning other_bug on munmap len=5") + "\n"))
                .contains("a.litmus", "other_bug");
    }

    @Test
    void aSavedTestThatPassesHidesNoOtherFailure() throws Exception {
        write("tests/a.litmus", "mmap\nmunmap len=5");
        write("tests/b.litmus", "mmap");
        write("series.mbox", FakeLinux.patch("mm: unmap", "munmap", FakeLinux.seed("panic new_bug on munmap len=5")));
        assertThat(watch("--ktap=" + root.resolve("ktap"))).contains("FAIL");
        assertThat(save("tests/b.litmus", "mmap len=2")).containsSubsequence("PASS", "FAIL");
        assertThat(watching.interrupt()).isEqualTo(ExitCode.FAIL);
        assertThat(root.resolve("ktap")).content().contains("not ok", "new_bug", "b.litmus");
    }

    @Test
    void exitsOnErrorsThatEditingCannotFix() {
        assertThat(linux.run(root, "run", "--watch", "-").err()).contains("can be read only once");
        assertThat(linux.run(root, "run", "--watch", "--bisect", "a.litmus").err())
                .contains("--bisect: has no effect");
        assertThat(linux.run(root, "run", "--watch", "--fail-under=101", "a.litmus")
                        .code())
                .isEqualTo(ExitCode.BAD_INPUT);
    }
}
