package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Writes and reads the directory in which the {@link BuildCache} keeps one built kernel. */
final class CachedKernel {
    private CachedKernel() {}

    /**
     * Copies the kernel that was just built into an empty directory, with all that {@link Build} reads.
     *
     * @param make has built the kernel, which is still among its workspace's objects
     * @param name describes the kernel when the cache is listed
     * @param notes what the summary has to say about the config
     */
    static void store(Path directory, Make make, Toolchain tools, String name, List<String> notes) throws IOException {
        Workspace workspace = make.workspace();
        Files.copy(workspace.objects().resolve(Make.IMAGE), directory.resolve("Image"));
        Files.copy(workspace.objects().resolve("vmlinux"), directory.resolve("vmlinux"));
        Files.copy(workspace.config(), directory.resolve("config"));
        BuildRecords records = new BuildRecords(workspace);
        List<String> targets = records.targets(tools);
        Files.write(directory.resolve("inputs"), records.inputs(targets));
        Files.write(directory.resolve("warnings"), records.warnings(targets));
        Files.write(directory.resolve("notes"), notes);
        Files.writeString(directory.resolve("layout"), new LayoutScript(workspace, make.tools(), make).run());
        Path sourceRoot = Make.DEBUG_PREFIX.resolve("source");
        Files.writeString(directory.resolve("source-root"), sourceRoot.toString());
        Files.writeString(directory.resolve("description"), name);
        Checksums.record(directory);
    }

    /** Reads a stored kernel, for which this run has compiled the given number of files. */
    static Build read(Path directory, int compiled) throws IOException {
        return new Build(
                directory,
                Files.readString(directory.resolve("source-root")),
                Set.copyOf(Files.readAllLines(directory.resolve("inputs"))),
                Files.readAllLines(directory.resolve("notes")),
                compiled);
    }

    /** Whether a directory holds a usable kernel: its checksums match, and no killed objcopy left its Image empty. */
    static boolean isIntact(Path directory) {
        return Checksums.intact(directory)
                && directory.resolve("Image").toFile().length() > 0;
    }
}
