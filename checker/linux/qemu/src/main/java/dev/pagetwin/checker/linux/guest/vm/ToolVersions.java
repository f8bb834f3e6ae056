package dev.pagetwin.checker.linux.guest.vm;

import java.util.List;

/** The versions of the tools behind a guest. With other versions a run may take other schedules. */
public record ToolVersions(String qemu, String executorCompiler, String pluginCompiler) {
    public static final ToolVersions UNKNOWN = new ToolVersions("unknown", "unknown", "unknown");

    public List<String> lines() {
        return List.of("executor: " + executorCompiler, "plugin: " + pluginCompiler, "QEMU " + qemu);
    }

    public ToolVersions withExecutorCompiler(String compiler) {
        return new ToolVersions(qemu, compiler, pluginCompiler);
    }
}
