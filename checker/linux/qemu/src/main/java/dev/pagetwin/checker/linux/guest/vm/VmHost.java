package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.nio.file.Path;
import java.util.List;

/** The programs that run a guest on this machine. The guest cannot notice QEMU's further {@code options}. */
public record VmHost(
        Sandbox sandbox, Path qemu, QemuVersion qemuVersion, Path plugin, List<String> options, ToolVersions versions) {
    /** The oldest QEMU, from PATH, for commands that are only printed. */
    public static final VmHost PLAIN =
            new VmHost(Sandbox.NONE, Path.of("qemu-system-aarch64"), QemuVersion.OLDEST, Path.of(""));

    public VmHost(Sandbox sandbox, Path qemu, QemuVersion qemuVersion, Path plugin) {
        this(sandbox, qemu, qemuVersion, plugin, List.of(), ToolVersions.UNKNOWN);
    }

    public VmHost withVersions(ToolVersions known) {
        return new VmHost(sandbox, qemu, qemuVersion, plugin, options, known);
    }
}
