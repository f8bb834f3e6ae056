package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Extracts the {@link Layout} of the kernel that was just built, which tells the QEMU plugin how to read the kernel's
 * data structures. The resource {@code layout}, a script, does the work in a sandbox. {@link CachedKernel} stores the
 * result with the kernel.
 */
record LayoutScript(Workspace workspace, Toolchain tools, Make make) {
    /** Returns the script and the C file that it compiles. They are part of a kernel's cache key. */
    static String sourceText() {
        return Make.resource("layout") + Make.resource("layout.c");
    }

    /**
     * Runs the script, and returns the text of the layout.
     *
     * @throws Unsupported if the script was interrupted, since its output would lack values
     */
    String run() throws IOException {
        // Note that a program is writing to the workspace, so that a later run can clean up if this one is killed.
        BuildRecovery recovery = new BuildRecovery(workspace);
        recovery.beginWriting();
        // The script caches its work at this path. The path is among the recorded sub-makes, so the next whole make
        // deletes it too.
        Path scriptCache =
                Files.createDirectories(workspace.recordedSubMakes()).resolve("layout-" + Digest.of(sourceText()));
        // The prefix makes the script hold the writer lock, so that a later build can wait for it if pagetwin is
        // killed. After it comes "bash -c SCRIPT NAME ARGUMENTS".
        List<String> command = new ArrayList<>(workspace.writerLock().commandPrefix());
        command.addAll(List.of(
                "bash",
                "-c",
                Make.resource("layout"),
                "layout",
                Make.resource("layout.c"),
                workspace.source().toString(),
                scriptCache.toString()));
        Sandbox sandbox = tools.sandbox()
                .reading(
                        workspace.source(),
                        workspace.objects(),
                        make.commandLines().compilerWrapper(),
                        workspace.writerLock().file())
                .writing(workspace.recordedSubMakes());
        Subprocess.Result result = new Subprocess(sandbox.wrap(command))
                .inDirectory(workspace.objects())
                .run(workspace.directory(), Duration.ofMinutes(10));
        // Let the runner judge how the script has ended, and conclude the writing that beginWriting() has noted.
        make.runner().finish(new MakeOutput(result.err(), result.code()), recovery);
        return result.out();
    }
}
