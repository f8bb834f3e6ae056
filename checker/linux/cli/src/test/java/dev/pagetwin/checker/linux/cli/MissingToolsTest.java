package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts whose PATH has only the programs that a test installs. */
class MissingToolsTest {
    private static final String PATH_PROPERTY = "pagetwin.env.PATH";
    private static final String BASE = "bash awk find setsid flock perl";
    private static final String BUILD = BASE + " cc gcc patch make flex bison bc aarch64-linux-gnu-gcc";

    @TempDir
    Path temp;

    private void install(String programs, String script) throws IOException {
        for (String name : programs.split(" ")) {
            Path file = Files.writeString(temp.resolve(name), "#!/bin/sh\n" + script + "\n");
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private String refusal(String command) {
        System.setProperty(PATH_PROPERTY, temp.toString());
        try {
            CliRun result = LinuxCli.of((Object[]) (command + " --cache=" + temp.resolve("cache")).split(" "));
            assertThat(result.code()).as(result.err()).isEqualTo(ExitCode.BAD_INPUT);
            assertThat(result.err()).hasLineCount(1);
            return result.err().strip();
        } finally {
            System.clearProperty(PATH_PROPERTY);
        }
    }

    @Test
    void withoutAptOneMessageListsEveryPackage() throws IOException {
        install(BASE, "");
        String packages = "bubblewrap qemu-system-aarch64 %s gcc patch make flex bison bc";
        String advice = "dnf install " + packages.formatted("gcc-aarch64-linux-gnu") + " (Fedora) or pacman -S "
                + packages.formatted("aarch64-linux-gnu-gcc") + " (Arch)";
        assertThat(refusal("check --tree=" + temp)).endsWith(advice);
        assertThat(refusal("setup")).endsWith(advice);
        assertThat(refusal("check --kernel=./Image --no-sandbox"))
                .endsWith("pacman -S qemu-system-aarch64 aarch64-linux-gnu-gcc gcc (Arch)");
    }

    @Test
    void withNeitherAptNorBubblewrapOnlyBubblewrapIsNamed() throws IOException {
        install(BUILD + " qemu-system-aarch64", "echo version 10.1 plugin");
        assertThat(refusal("check --tree=" + temp))
                .isEqualTo("pagetwin: found no working bwrap on PATH; as root, run dnf install bubblewrap (Fedora)"
                        + " or pacman -S bubblewrap (Arch)");
    }

    @Test
    void anOldQemuIsNamedBeforeTheBuild() throws IOException {
        install(BUILD + " bwrap qemu-system-aarch64", "echo version 9.2 plugin");
        assertThat(refusal("check --tree=" + temp)).contains("no working qemu-system-aarch64 (10 or newer");
    }

    @Test
    void toolsThatAptCanFetchAreNotListed() throws IOException {
        install(BASE + " apt-get apt-cache apt-config dpkg dpkg-deb", "");
        assertThat(refusal("check --tree=" + temp)).endsWith("apt-get install gcc libc6-dev patch make flex bison bc");
    }

    @Test
    void cachedToolsAreNotListedButAStockKernelNeedsApt() throws IOException {
        FakeCache.fill(temp.resolve("cache"));
        assertThat(refusal("check --kernel=6.1 --no-sandbox")).contains("found no apt", "--kernel IMAGE");
    }
}
