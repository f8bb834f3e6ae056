package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The kernel commands, as far as they work without a network and without QEMU. */
class KernelCommandTest {
    @TempDir
    private Path directory = Path.of("");

    private void refused(CliRun result, String message) {
        assertThat(result.err()).startsWith("pagetwin: setup: ").contains(message);
        assertThat(result.err().lines()).hasSize(1);
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    /** Nobody answers at port 9. */
    @Test
    @Needs({"apt-get", "bwrap", "cc", "patch", "make", "gcc", "flex", "bison", "bc", "perl"})
    @Tag("slow")
    void withoutANetworkSetupSaysSoAndLeavesNothingHalfMade() throws IOException {
        CliRun result = LinuxCli.of("setup", "--cache", directory, "--mirror", "http://127.0.0.1:9/debian");
        refused(result, "trixie at http://127.0.0.1:9/debian: ");
        try (Stream<Path> left = Files.list(directory)) {
            assertThat(left).extracting(Directories::name).isSubsetOf("lock", "guest");
        }
        // The plugin is compiled first, for the trial of QEMU.
        assertThat(Directories.filesBelow(directory.resolve("guest")))
                .allMatch(file -> Checksums.intact(file.getParent()));
    }

    @Test
    void unknownVersionIsBadInput() {
        refused(LinuxCli.of("setup", "--cache", directory, "--kernel", "six"), "kernel 'six': expected newest or");
    }

    @Test
    @Needs({"apt-get", "bwrap", "cc"})
    @Tag("slow")
    void anOldQemuIsRefused() throws IOException {
        Path qemu = Files.writeString(directory.resolve("qemu"), "#!/bin/sh\necho QEMU emulator version 7.2.22\n");
        assertThat(qemu.toFile().setExecutable(true)).isTrue();
        CliRun result = LinuxCli.of("setup", "--cache", directory.resolve("cache"), "--qemu", qemu);
        refused(result, qemu + ": found QEMU 7.2.22, expected 10 or newer");
    }

    @Test
    void reportsAnEmptyCache() {
        CliRun result = LinuxCli.of("list", "kernels", "--cache", directory);
        assertThat(result.out())
                .isEqualTo("no kernel in " + directory + "; pagetwin linux setup gets some" + System.lineSeparator());
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    void listsCachedKernels() throws IOException {
        Path kernel = Files.createDirectories(directory.resolve("kernels/6.12"));
        Files.writeString(kernel.resolve("release"), "6.12.107-cloud-arm64\n");
        Files.write(kernel.resolve("Image"), new byte[2_000_000]);

        CliRun result = LinuxCli.of("list", "kernels", "--cache", directory);
        assertThat(result.out()).isEqualTo("6.12  6.12.107-cloud-arm64  2.0 MB" + System.lineSeparator());
    }
}
