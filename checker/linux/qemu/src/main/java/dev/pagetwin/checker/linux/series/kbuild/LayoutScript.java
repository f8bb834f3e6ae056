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
 * Extracts the {@link Layout} of the kernel just built, with the script {@code layout}: addresses from System.map, and
 * the other values by compiling {@code layout.c} against the kernel's headers.
 */
record LayoutScript(Workspace workspace, Toolchain tools, Make make) {
    /** Part of a kernel's cache key. */
    static String sourceText() {
        return Make.resource("layout") + Make.resource("layout.c");
    }

    /** @throws Unsupported if the script was interrupted, since its output would lack values */
    String run() throws IOException {
        // If we are killed, the next run sees the marker and cleans up.
        BuildRecovery recovery = new BuildRecovery(workspace);
        recovery.beginWriting();
        // The script's cache goes stale with the headers or the config, so it lives in a directory that each whole make
        // deletes.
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
                        make.compilerWrapper(),
                        workspace.writerLock().file())
                .withWritable(workspace.recordedSubMakes());
        Subprocess.Result result = new Subprocess(sandbox.wrap(command))
                .inDirectory(workspace.objects())
                .run(workspace.directory(), Duration.ofMinutes(10));
        make.runner().finish(new MakeOutput(result.err(), result.code()), recovery);
        return result.out();
    }
}
