package dev.pagetwin.checker.model.cex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.report.CexOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FilesTest {
    @TempDir
    Path directory = Path.of("set by JUnit");

    @Test
    void loadsASavedFile() throws IOException, CexException {
        Counterexample cex = Counterexamples.parse("f.cex", Samples.TEXT);
        Path file = directory.resolve("new/directory/restore-forgotten.cex");
        CexOutput.write(file, cex);
        assertThat(file).content().isEqualTo(Samples.TEXT);
        assertThat(Counterexamples.load(file)).isEqualTo(cex);
        assertThat(Counterexamples.read(file)).isEqualTo(new CexFile(file.toString(), Samples.TEXT, cex));
    }

    @Test
    void savingReplacesTheWholeFileAndLeavesNothingElse() throws IOException, CexException {
        Path file = directory.resolve("a.cex");
        Output.writeOwn(file, "what was there\n".repeat(1000));
        CexOutput.write(file, Counterexamples.parse("f.cex", Samples.TEXT));
        assertThat(file).content().isEqualTo(Samples.TEXT);
        assertThat(directory.toFile().list()).containsExactly("a.cex");
    }

    @Test
    void aSavedFileHasDefaultPermissions() throws IOException, CexException {
        Path plain = Files.writeString(directory.resolve("plain"), "x");
        Path file = directory.resolve("a.cex");
        CexOutput.write(file, Counterexamples.parse("f.cex", Samples.TEXT));
        var view = Files.getFileAttributeView(plain, PosixFileAttributeView.class);
        if (view != null) {
            var permissions = Objects.requireNonNull(view).readAttributes().permissions();
            assertThat(Files.getPosixFilePermissions(file))
                    .isEqualTo(permissions)
                    .contains(PosixFilePermission.OWNER_READ);
        }
    }

    @Test
    void savingThatFailsLeavesNothingBehind() throws IOException, CexException {
        Path taken = Files.createDirectories(directory.resolve("a.cex/inside"));
        Counterexample cex = Counterexamples.parse("f.cex", Samples.TEXT);
        assertThatExceptionOfType(BadInput.class)
                .isThrownBy(() -> CexOutput.write(Objects.requireNonNull(taken.getParent()), cex));
        assertThat(directory.toFile().list()).containsExactly("a.cex");
    }

    @Test
    void aFileThatIsTooLargeIsNotReadToItsEnd() throws IOException {
        Path file = directory.resolve("huge.cex");
        Files.write(file, new byte[17 << 20]);
        assertThatExceptionOfType(CexException.class)
                .isThrownBy(() -> Counterexamples.load(file))
                .withMessage(file + ":1:1: the file has more than 16777216 bytes");
    }

    @Test
    void aMissingFileIsNotAParseError() {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> Counterexamples.load(directory.resolve("no.cex")));
    }
}
