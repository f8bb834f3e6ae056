package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

final class CachedKernel {
    private CachedKernel() {}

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

    static Build read(Path directory, int compiled) throws IOException {
        return new Build(
                directory,
                Files.readString(directory.resolve("source-root")),
                Set.copyOf(Files.readAllLines(directory.resolve("inputs"))),
                Files.readAllLines(directory.resolve("notes")),
                compiled);
    }

    /** A killed objcopy may have left the Image empty. */
    static boolean isIntact(Path directory) {
        return Checksums.intact(directory)
                && directory.resolve("Image").toFile().length() > 0;
    }
}
