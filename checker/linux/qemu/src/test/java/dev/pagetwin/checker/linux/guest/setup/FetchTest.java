package dev.pagetwin.checker.linux.guest.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.guest.setup.Mirror.AptSources;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The parts that need neither a network nor QEMU. */
class FetchTest {
    private static final Path NOWHERE = Path.of("/nowhere/Image");

    @TempDir
    private Path directory = Path.of("");

    @Test
    void flavoursAreVersionsWithOrWithoutLargePages() {
        assertThat("linux-image-6.12.117+deb13-arm64-16k")
                .matches(KernelVersion.of("6.12-16k").imagePackageNames());
        assertThat(KernelVersion.of("newest").name("7.3.4-1~bpo13+1")).isEqualTo("7.3");
        assertThat(KernelVersion.of("6.12-16k").name("6.12.117-1")).isEqualTo("6.12-16k");
        assertThat(KernelVersion.of("6.12.43").name("6.12.43-1~bpo12+1")).isEqualTo("6.12.43");
        assertThatThrownBy(() -> KernelVersion.of("6"))
                .hasMessageContaining("expected newest or a number such as 6.12");
    }

    @Test
    void selectsOnlyThePackagesOfTheFlavour() {
        assertThat("linux-modules-7.2.13+deb14-cloud-arm64")
                .matches(KernelVersion.of("newest").partPackageNames());
        assertThat("linux-image-6.12.117+deb13-arm64-16k")
                .matches(KernelVersion.of("6.12-16k").partPackageNames());
        assertThat("linux-image-6.12.117+deb13-arm64")
                .doesNotMatch(KernelVersion.of("6.12").partPackageNames());
        assertThat("linux-image-cloud-arm64")
                .doesNotMatch(KernelVersion.of("6.12").partPackageNames());
    }

    @Test
    void theDefaultMirrorIsDebiansAmongTheHostsSources() {
        String vendor = "stable main http://vendor/apt\n";
        AptSources withUpdates = new AptSources(vendor
                + "trixie main http://vendor/debian\ntrixie-updates main http://m/d\ntrixie-security main http://s/d");
        assertThat(withUpdates.debianSites()).contains(new Mirror.Sites("http://m/d", "http://s/d"));
        assertThat(new AptSources(vendor + "unstable main http://m/debian").debianSites())
                .contains(new Mirror.Sites("http://m/debian", "http://m/debian-security"));
        AptSources ubuntu = new AptSources("stable main http://vendor/debian\nnoble-updates main http://m/ubuntu");
        assertThat(ubuntu.debianSites()).isEmpty();
    }

    @Test
    void everySourceIsSignedByTheKeysOfTheMirror() {
        Mirror mirror = new Mirror("http://m/debian/", Path.of("/k.gpg"), /* expired= */ false);
        Mirror.Sites sites = mirror.sites(Path.of("unused"));
        assertThat(Suite.BOOKWORM.lines(sites, mirror.keyring(), "arm64"))
                .containsExactly(
                        "deb [arch=arm64 signed-by=/k.gpg] http://m/debian bookworm main",
                        "deb [arch=arm64 signed-by=/k.gpg] http://m/debian-security bookworm-security main");
        assertThat(Suite.SID.lines(sites, mirror.keyring(), "amd64")).hasSize(1);
    }

    @Test
    void readsModuleDependencies() {
        assertThat(Modules.dependenciesOf(bytes("x\0name=zram\0depends=zsmalloc,lz4-x\0more")))
                .containsExactly("zsmalloc", "lz4-x");
        assertThat(Modules.dependenciesOf(bytes("x\0depends=\0more"))).isEmpty();
        assertThat(Modules.dependenciesOf(bytes("x\0softdepends=a\0more"))).isEmpty();
    }

    @Test
    void selectsRequiredModulesTransitively() throws IOException {
        Path from = directory.resolve("from");
        module(from, "drivers/block/zram/zram.ko", "zsmalloc,odd-name");
        module(from, "mm/zsmalloc.ko", "");
        module(from, "lib/odd_name.ko", "");
        module(from, "drivers/net/dummy.ko", "");
        Path to = Files.createDirectories(directory.resolve("to"));
        new Modules(from, "6.12", NOWHERE, directory).copyNeededTo(to);
        assertThat(Modules.loadOrder(to))
                .extracting(Directories::name)
                .containsExactly("zsmalloc.ko", "odd_name.ko", "zram.ko");
        assertThat(Directories.filesBelow(to))
                .extracting(file -> to.relativize(file).toString())
                .containsExactly(
                        "kernel/drivers/block/zram/zram.ko", "kernel/lib/odd_name.ko", "kernel/mm/zsmalloc.ko");
    }

    private static void module(Path root, String name, String depends) throws IOException {
        Path file = root.resolve("kernel").resolve(name);
        Files.createDirectories(Directories.parent(file));
        Files.write(file, bytes("ELF\0depends=" + depends + "\0"));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The archive is read back entry by entry, as the kernel does. */
    @Test
    void writesArchivesInInitramfsFormat() {
        byte[] archive =
                new Cpio().directory("etc").file("init", bytes("hello")).end();
        List<String> names = new ArrayList<>();
        int at = 0;
        while (at < archive.length) {
            String head = new String(archive, at, 110, StandardCharsets.US_ASCII);
            assertThat(head).startsWith("070701");
            int size = Integer.parseInt(head.substring(54, 62), 16);
            int length = Integer.parseInt(head.substring(94, 102), 16);
            names.add(new String(archive, at + 110, length - 1, StandardCharsets.US_ASCII));
            int content = at + 110 + length + 3 & ~3;
            if (names.contains("init") && size > 0) {
                assertThat(new String(archive, content, size, StandardCharsets.US_ASCII))
                        .isEqualTo("hello");
            }
            at = content + size + 3 & ~3;
        }
        assertThat(names).containsExactly("dev", "dev/console", "etc", "init", "TRAILER!!!");
    }

    @Test
    void rejectsAnOldQemuByItsVersion() throws IOException {
        Path old = directory.resolve("qemu");
        BundledPrograms.writeScript(old, "echo QEMU emulator version 7.2.22 '(Debian)'");
        assertThatThrownBy(() -> Qemu.version(old, directory))
                .isInstanceOf(SetupException.class)
                .hasMessageStartingWith(old + ": found QEMU 7.2.22, expected 10 or newer");
        BundledPrograms.writeScript(old, "echo QEMU emulator version 10.0.13");
        assertThatThrownBy(() -> Qemu.version(old, directory)).hasMessageContaining("no plugin support");
        BundledPrograms.writeScript(old, "echo QEMU emulator version 10.0.13", "echo plugin");
        assertThat(Qemu.version(old, directory)).isEqualTo("10.0.13");
        BundledPrograms.writeScript(old, "echo something else");
        assertThatThrownBy(() -> Qemu.version(old, directory)).hasMessageContaining("found no version of QEMU");
    }

    @Test
    void killsAProgramThatTimesOut() throws IOException {
        Path slow = directory.resolve("slow");
        BundledPrograms.writeScript(slow, "exec sleep 60");
        assertThatThrownBy(() -> new Subprocess(slow.toString()).run(directory, Duration.ofMillis(200)))
                .isInstanceOf(SetupException.class)
                .hasMessageContaining("timed out after");
    }

    @Test
    void theInitramfsDependsOnlyOnItsContents() throws IOException {
        Path init = Files.writeString(directory.resolve("init"), "one");
        GuestFiles files = new GuestFiles(KernelCache.at(directory.resolve("a")));
        Path first = files.initramfs(init, NOWHERE);
        assertThat(new GuestFiles(KernelCache.at(directory.resolve("b"))).initramfs(init, NOWHERE))
                .hasSameBinaryContentAs(first);
        assertThat(files.initramfs(Files.writeString(init, "two"), NOWHERE)).isNotEqualTo(first);
    }

    private static KernelVersion.Offer offer(String version, String errorOfSid, List<String> log) {
        return KernelVersion.of(version)
                .findNewestOffer(
                        suite -> {
                            if (suite == Suite.SID) {
                                throw AptCommands.failure("", errorOfSid);
                            }
                            return List.of(new Apt.PackageVersion("linux-image", "7.2.1-1"));
                        },
                        log::add);
    }

    @Test
    void anExpiredSuiteIsLeftOutIfAnotherHasTheKernel() {
        String expired = "E: Release file for http://m/dists/sid/InRelease is expired (invalid since 1d)";
        List<String> log = new ArrayList<>();
        assertThat(offer("newest", expired, log).suite()).isEqualTo(Suite.TRIXIE_BACKPORTS);
        assertThat(log).singleElement().asString().contains("sid", "--allow-expired");
        assertThatThrownBy(() -> offer("7.3", expired, log)).hasMessage(expired);
        assertThatThrownBy(() -> offer("newest", "is not signed", log)).hasMessage("is not signed");
    }
}
