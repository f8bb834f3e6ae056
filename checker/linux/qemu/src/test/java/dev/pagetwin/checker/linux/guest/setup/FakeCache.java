package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.vm.FakeQemu;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A cache with a kernel "6.12" that runs on {@link FakeQemu}, so that tests need only a JDK. It needs
 * {@code --no-sandbox}.
 */
public final class FakeCache {
    /** If this file is in the cache, the next QEMU deletes it and is killed. */
    public static final String KILL_NEXT = "kill-next";

    private FakeCache() {}

    /** Each QEMU appends its process id to {@code pids} and its arguments to {@code arguments}, in the cache. */
    public static void fill(Path root) throws IOException {
        fill(root, "not a kernel");
    }

    /** The same with the text of the image, for a {@code FakeVmServer}. */
    public static void fill(Path root, String image) throws IOException {
        KernelCache cache = KernelCache.at(root);
        Output.write(cache.stockKernelDirectory("6.12").resolve("release"), "6.12.0");
        Output.write(cache.stockKernelDirectory("6.12").resolve("Image"), image);
        Checksums.record(cache.stockKernelDirectory("6.12"));
        withQemu(
                root,
                "echo $$ >>\"${0%/*}/../pids\"",
                "echo \"$@\" >>\"${0%/*}/../arguments\"",
                "if rm \"${0%/*}/../" + KILL_NEXT + "\" 2>/dev/null; then kill -9 $$; fi",
                "exec " + quoted(System.getProperty("java.home") + "/bin/java")
                        + " -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -cp "
                        + quoted(System.getProperty("java.class.path")) + " " + FakeQemu.class.getName()
                        + " \"$@\"");
    }

    /** Fills a cache with all but a kernel, and returns its QEMU, which runs these lines of shell to boot a guest. */
    public static Path withQemu(Path root, String... boot) throws IOException {
        KernelCache cache = KernelCache.at(root);
        stub(GuestProgram.plugin(cache), HostPackages.findOnPath(List.of("cc")));
        stub(GuestProgram.executor(cache), Compiler.installed(cache));
        Path qemu = Files.createDirectories(cache.qemuDirectory()).resolve(Qemu.PROGRAM);
        BundledPrograms.writeScript(
                qemu,
                "case $* in --version | -d* | *" + Qemu.TRIAL_IMAGE + "*) echo version 10.0 plugin; exit; esac",
                String.join("\n", boot));
        return qemu;
    }

    private static String quoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }

    /** Caches an empty file as the build of this machine's compiler, if it has one. */
    private static void stub(GuestProgram program, List<Path> compilers) {
        String version = compilers.isEmpty()
                ? "no compiler"
                : Compiler.version(compilers.get(0), program.cache().root());
        program.store(version, file -> Output.write(file, ""));
    }

    /** Caches an empty executor for a cross compiler that a test puts on PATH. */
    public static void addExecutor(Path root, Path compiler) {
        stub(GuestProgram.executor(KernelCache.at(root)), List.of(compiler));
    }
}
