package dev.pagetwin.checker.linux.guest.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.common.host.CacheRoot;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Host tools are probed before they are used. The mirror is empty, so that every attempt to fetch fails. */
@Needs({"aarch64-linux-gnu-gcc", "cc", "apt-get", "bwrap", "unshare"})
@Tag("slow")
class ToolsTest {
    @TempDir
    Path temp;

    private final List<String> messages = new ArrayList<>();
    private KernelCache cache;

    @BeforeEach
    void fillCache() throws IOException {
        cache = KernelCache.at(temp.resolve("cache"));
        FakeCache.fill(cache.root());
    }

    private Setup setup() {
        Mirror empty = new Mirror("file:" + temp.resolve("mirror"), Mirror.KEYRING, /* expired= */ false);
        return new Setup(cache, empty, messages::add, _ -> {}, Stop.NEVER);
    }

    private static Path script(Path file, String... lines) throws IOException {
        Files.createDirectories(file.getParent());
        BundledPrograms.writeScript(file, lines);
        return file;
    }

    @Test
    void aCompilerThatFailsOnlyInAPipelineIsReplaced() throws IOException {
        Path real = Subprocess.findOnPath("aarch64-linux-gnu-gcc");
        Path gcc = FetchedCompiler.gccIn(cache.compilerDirectory());
        for (String tool : "gcc ar ld nm objcopy objdump readelf strip addr2line".split(" ")) {
            String name = "aarch64-linux-gnu-" + tool;
            script(gcc.resolveSibling(name), "exec " + real.resolveSibling(name) + " \"$@\"");
        }
        assertThat(setup().withoutSandbox().toolchain().prefix() + "gcc").isEqualTo(gcc.toString());

        script(gcc, "case $* in *-pipe*) echo as: no library >&2; exit 1; esac", "exec " + real + " \"$@\"");
        assertThatThrownBy(() -> setup().withoutSandbox().toolchain()).hasMessageContaining("cannot be fetched");
        assertThat(messages)
                .containsExactly("compiler: passing over " + gcc + ": cannot build a kernel, as: no library");
    }

    @Test
    void aQemuThatRefusesThePluginIsReplaced() throws IOException {
        script(
                cache.qemuDirectory().resolve(Qemu.PROGRAM),
                "case $* in --version | -d*) echo version 99.0 plugin; exit; esac",
                "echo plugin requires another API >&2; exit 1");
        assertThatThrownBy(() -> setup().withoutSandbox().prepare(List.of("6.12"), null))
                .hasMessageContaining("cannot be fetched");
        assertThat(messages)
                .singleElement()
                .asString()
                .endsWith("does not run the plugin, plugin requires another API");
    }

    /** The stand-in for QEMU loads the plugin, and exits with the version of the interface that it offers. */
    @Test
    void thePluginOffersTheInterfaceOfItsQemu() {
        // One cache, so that the plugin is compiled once.
        assertInterface("10.0.13", 4);
        assertInterface("11.0.1", 4);
        assertInterface("11.1.3", 7);
    }

    private void assertInterface(String release, int expected) {
        String source = """
                #include <dlfcn.h>
                const char banner[] = "QEMU emulator version %s";
                int main(int count, char **words) { return *(int *)dlsym(dlopen(words[1], RTLD_LAZY), "qemu_plugin_version"); }
                """.formatted(release);
        Path qemu = temp.resolve("qemu");
        Compiler.compile("cc", List.of(), Map.of("qemu.c", source), qemu, temp);
        Path plugin = build(GuestProgram.plugin(KernelCache.at(temp.resolve("real"))), Subprocess.findOnPath("cc"))
                .file();
        assertThat(new Subprocess(qemu.toString(), plugin.toString())
                        .run(temp, Duration.ofMinutes(1))
                        .code())
                .isEqualTo(expected);
    }

    @Test
    void withoutAWorkingSandboxTheUserMustDecide() throws IOException {
        // This one starts the command, but confines nothing.
        script(
                cache.bubblewrapDirectory().resolve(Bubblewrap.PROGRAM),
                "while [ \"$1\" != env ]; do shift; done",
                "exec \"$@\"");
        assertThatThrownBy(() -> setup().prepare(List.of("6.12"), null))
                .isInstanceOf(SetupException.class)
                .hasMessageStartingWith("no sandbox can be made")
                .hasMessageEndingWith("--no-sandbox");
        assertThat(messages).singleElement().asString().endsWith("does not confine writes");
        assertThat(cache.bubblewrapDirectory()).as("it would hide one on PATH").doesNotExist();
        assertThat(setup().withoutSandbox()
                        .prepare(List.of("6.12"), null)
                        .vm()
                        .host()
                        .sandbox()
                        .confines())
                .isFalse();
    }

    @Test
    void anAppArmorProfileIsAdvisedOnlyUnderTheRestriction() throws IOException {
        Path sysctl = temp.resolve("sysctl");
        assertThat(Bubblewrap.advice(sysctl)).doesNotContain("AppArmor");
        assertThat(Bubblewrap.advice(Files.writeString(sysctl, "0\n"))).doesNotContain("AppArmor");
        assertThat(Bubblewrap.advice(Files.writeString(sysctl, "1\n")))
                .contains("apt-get install bubblewrap", "bwrap-userns-restrict");
    }

    @Test
    void qemuReadsItsOwnFilesAndWritesNothing() throws IOException {
        Path secret = Files.writeString(temp.resolve("secret"), "secret");
        Path image = cache.stockKernelDirectory("6.12").resolve("Image");
        script(
                cache.qemuDirectory().resolve(Qemu.PROGRAM),
                "echo version 10.0 plugin",
                "case $* in --version | -d*) exit; esac",
                "cat " + image + " " + secret,
                "touch \"${0%/*}/marker\" " + temp + "/marker; echo more >>" + image + "; exit 0");
        VmConfig vm = setup().prepare(List.of("6.12"), null).vm();
        assertThat(new Subprocess(vm.confinedCommand())
                        .run(temp, Duration.ofMinutes(1))
                        .out())
                .contains("not a kernel")
                .doesNotContain("secret");
        assertThat(image).hasContent("not a kernel");
        assertThat(Directories.filesBelow(temp)).noneMatch(file -> file.endsWith("marker"));
    }

    @Test
    void aProgramInTheHomeDirectoryOpensOnlyItsInstallation() {
        Path home = Path.of(System.getenv("HOME"));
        assertThat(Sandbox.NONE.withProgram(home.resolve(".local/bin/qemu")).readable())
                .contains(home.resolve(".local/bin"), home.resolve(".local/lib"))
                .noneMatch(home.resolve(".local/share/keyrings")::startsWith);
        assertThat(Sandbox.NONE.withProgram(home.resolve("qemu")).readable()).doesNotContain(home);
    }

    @Test
    void aDamagedInitramfsIsMadeAgain() throws IOException {
        Path initramfs =
                setup().withoutSandbox().prepare(List.of("6.12"), null).vm().initramfs();
        byte[] whole = Files.readAllBytes(initramfs);
        Files.write(initramfs, Arrays.copyOf(whole, whole.length / 2));
        assertThat(setup().withoutSandbox().prepare(List.of("6.12"), null).vm().initramfs())
                .hasBinaryContent(whole);
    }

    @Test
    void aDamagedStockImageIsFetchedAgain() throws IOException {
        Files.writeString(cache.stockKernelDirectory("6.12").resolve("Image"), "not a kennel");
        assertThatThrownBy(() -> setup().withoutSandbox().prepare(List.of("6.12"), null))
                .hasMessageContaining("cannot be fetched");
        assertThat(messages).containsExactly("kernel 6.12: the cached copy is damaged or outdated");
    }

    @Test
    void theCacheIsBelowHomeEvenWithoutAPasswdEntry() {
        String passwd = System.setProperty("user.home", "?");
        try {
            assertThat(CacheRoot.standard()).isEqualTo(CacheRoot.standard(System.getenv(), System.getenv("HOME")));
        } finally {
            System.setProperty("user.home", passwd);
        }
        assertThatThrownBy(() -> CacheRoot.standard(Map.of(), "?")).hasMessageStartingWith("HOME: is not an absolute");
    }

    private static GuestProgram.Binary build(GuestProgram program, Path compiler) {
        return program.cachedOrCompiled(List.of(compiler), () -> compiler);
    }

    private Path fakeCompiler(String version) throws IOException {
        return script(
                temp.resolve("gcc"),
                "case $* in --version) echo gcc " + version + ";; *-Wl,--version) echo ld 2;; *) echo " + version
                        + " >output; esac");
    }

    @Test
    void anotherCompilerGivesAnotherExecutorAndPlugin() throws IOException {
        for (GuestProgram program : List.of(GuestProgram.executor(cache), GuestProgram.plugin(cache))) {
            GuestProgram.Binary old = build(program, fakeCompiler("12"));
            GuestProgram.Binary upgraded = build(program, fakeCompiler("14"));
            assertThat(old.file()).hasContent("12");
            assertThat(upgraded.file()).hasContent("14");
            assertThat(upgraded.compiler()).isEqualTo("gcc 14, ld 2");
            assertThat(program.cachedOrCompiled(List.of(fakeCompiler("12")), () -> Path.of("unused")))
                    .isEqualTo(old);
        }
    }

    @Test
    @Tag("slow")
    void executorAndPluginDoNotDependOnTheCachePath() {
        KernelCache first = KernelCache.at(temp.resolve("a"));
        KernelCache second = KernelCache.at(temp.resolve("another/path"));
        Path cross = Subprocess.findOnPath(Compiler.PROGRAM);
        assertThat(build(GuestProgram.executor(first), cross).file())
                .hasSameBinaryContentAs(
                        build(GuestProgram.executor(second), cross).file());
        assertThat(build(GuestProgram.plugin(first), Subprocess.findOnPath("cc"))
                        .file())
                .hasSameBinaryContentAs(build(GuestProgram.plugin(second), Subprocess.findOnPath("cc"))
                        .file());
    }

    @Test
    void aGuestNamesItsToolsWithoutPaths() {
        List<String> lines = setup().withoutSandbox()
                .prepare(List.of("6.12"), null)
                .vm()
                .host()
                .versions()
                .lines();
        assertThat(lines)
                .contains("QEMU 10.0")
                .noneMatch(line -> line.contains("unknown") || line.contains(temp.toString()));
    }

    @Test
    void theHalfUnpackedDownloadsOfAKilledSetupAreDeleted() {
        List<Path> leftovers = Stream.of(".new-1", "kernels/.new-2", "guest/.new-3", "apt/old")
                .map(cache.root()::resolve)
                .toList();
        leftovers.forEach(directory -> Output.write(directory.resolve("part"), ""));
        setup().withoutSandbox().prepare(List.of("6.12"), null);
        assertThat(leftovers).noneMatch(Files::exists);
    }

    /** Asks for the toolchain of the cache that is its argument. */
    public static void main(String[] arguments) {
        Mirror empty = new Mirror("file:/nonexistent", Mirror.KEYRING, /* expired= */ false);
        new Setup(KernelCache.at(Path.of(arguments[0])), empty, System.err::println, _ -> {}, Stop.NEVER).toolchain();
    }

    @Test
    void aFullDiskIsNamedAndNoToolIsBlamed() throws IOException {
        String disk = Files.createDirectory(temp.resolve("disk")).toString();
        List<String> command = new ArrayList<>(List.of(
                Subprocess.findOnPath("unshare").toString(),
                "-rm",
                "sh",
                "-ec",
                "mount -t tmpfs -o size=64k none \"$0\"; head -c 64K /dev/zero >\"$0/filler\"; \"$@\"",
                disk));
        if (!new Subprocess(command).run(temp, Duration.ofMinutes(1)).succeeded()) {
            Needs.Condition.warnLeftOut("ToolsTest.aFullDiskIsNamedAndNoToolIsBlamed", "needs to mount a tmpfs");
            abort();
        }
        command.addAll(List.of(
                System.getProperty("java.home") + "/bin/java",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                disk));
        String firstLine = new Subprocess(command)
                .run(temp, Duration.ofMinutes(1))
                .err()
                .lines()
                .findFirst()
                .orElseThrow();
        assertThat(firstLine).contains(disk + ": the cache's disk is full").doesNotContain("sandbox");
    }
}
