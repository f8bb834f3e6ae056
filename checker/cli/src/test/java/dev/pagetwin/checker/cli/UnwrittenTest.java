package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An unwritable report loses no other output, and no file is left half-written. */
class UnwrittenTest {
    @TempDir
    private Path directory;

    private List<String> temporaries() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.map(Path::toString)
                    .filter(name -> name.endsWith(".tmp"))
                    .toList();
        }
    }

    private static OutputStream failing(String message) {
        return new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException(message);
            }
        };
    }

    private static CheckedOutput printed(String message) {
        CheckedOutput results = new CheckedOutput(failing(message));
        PrintWriter out = new PrintWriter(results, false, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(new StringWriter());
        assertThat(Main.run(out, err, new Interrupt(err), "list", "bugs")).isEqualTo(ExitCode.PASS);
        return results;
    }

    @Test
    void brokenPipeIsNotAnError() {
        assertThat(printed("Broken pipe").writeError()).isNull();
    }

    @Test
    void fullDiskIsAnError() {
        assertThat(printed("No space left on device").writeError())
                .isEqualTo("the results cannot be printed, no space left on device");
    }

    @Test
    void removesTemporaryFilesOfDeadProcesses() throws IOException, InterruptedException {
        Process exited = new ProcessBuilder("true").start();
        exited.waitFor();
        Path file = directory.resolve("a.cex");
        Path left = Files.createFile(directory.resolve(".a.cex." + exited.pid() + "-1.tmp"));
        Path ofAnother = Files.createFile(directory.resolve(".b.cex." + exited.pid() + "-1.tmp"));
        Path alive = Files.createFile(
                directory.resolve(".a.cex." + ProcessHandle.current().pid() + "-999999.tmp"));
        AtomicFile.write(file, new byte[] {1});
        assertThat(left).doesNotExist();
        assertThat(ofAnother).exists();
        assertThat(alive).exists();
        assertThat(file).hasBinaryContent(new byte[] {1});
    }

    @Test
    void failedWriteKeepsTheOldFile() throws IOException {
        Path file = Files.createDirectories(directory.resolve("f").resolve("in-the-way"))
                .getParent();
        assertThatThrownBy(() -> AtomicFile.write(file, new byte[] {1})).isInstanceOf(IOException.class);
        assertThat(file.resolve("in-the-way")).exists();
        assertThat(temporaries()).isEmpty();
    }
}
