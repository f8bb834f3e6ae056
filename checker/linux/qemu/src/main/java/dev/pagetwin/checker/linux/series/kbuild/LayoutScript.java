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
 * Extracts the {@link Layout} of the kernel that was just built: the addresses of variables and the offsets of fields,
 * with which pagetwin's QEMU plugin reads the kernel's data. The shell script {@code layout}, a resource of this
 * package, takes the addresses from System.map, and gets the other values by compiling {@code layout.c} against the
 * kernel's headers. The script runs in a sandbox.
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
        // Leave a marker in the build directory while the script runs. If we are killed, the next run sees it and
        // cleans up.
        BuildRecovery recovery = new BuildRecovery(workspace);
        recovery.beginWriting();
        // The script caches its values in this file. They become stale when the kernel's headers or config change. So
        // the file is put into a directory that is deleted before each make that walks all Makefiles.
        Path scriptCache =
                Files.createDirectories(workspace.recordedSubMakes()).resolve("layout-" + Digest.of(sourceText()));
        // The prefix makes the script hold a file lock. If pagetwin is killed and the script lives on, the next build
        // waits for that lock.
        List<String> command = new ArrayList<>(workspace.writerLock().commandPrefix());
        String scriptText = Make.resource("layout");
        String cSourceText = Make.resource("layout.c");
        // The form is "bash -c SCRIPT NAME ARGUMENTS".
        command.addAll(List.of(
                "bash",
                "-c",
                scriptText,
                "layout",
                cSourceText,
                workspace.source().toString(),
                scriptCache.toString()));
        Sandbox sandbox = tools.sandbox()
                .withReadable(
                        workspace.source(),
                        workspace.objects(),
                        make.commandLines().compilerWrapper(),
                        workspace.writerLock().file())
                .withWritable(workspace.recordedSubMakes());
        Subprocess.Result result = new Subprocess(sandbox.wrap(command))
                .inDirectory(workspace.objects())
                .run(workspace.directory(), Duration.ofMinutes(10));
        // finish() throws if the script was interrupted. Otherwise it releases the lock, and removes the marker.
        make.runner().finish(new MakeOutput(result.err(), result.code()), recovery);
        return result.out();
    }
}
