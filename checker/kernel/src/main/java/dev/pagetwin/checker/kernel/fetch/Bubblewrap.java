package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.Sandbox;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The program that makes a {@link Sandbox}. */
final class Bubblewrap {
    static final String PROGRAM = "bwrap";

    private Bubblewrap() {}

    /** Throws {@link SetupException} unless a confined shell can write one directory, and not its neighbours. */
    static Sandbox trial(Path program, Path scratch) {
        Sandbox sandbox = Sandbox.of(program.toString());
        Directories.beside(scratch, directory -> {
            Path own = Files.createDirectory(directory.resolve("own"));
            Path input = Files.createDirectory(directory.resolve("input"));
            String script = "echo >../input/marker; echo >../marker; echo >marker";
            Subprocess.Result result = new Subprocess(
                            sandbox.reading(input).writing(own).wrap(List.of("sh", "-c", script)))
                    .in(own)
                    .run(scratch, Duration.ofMinutes(1));
            if (!result.succeeded()) {
                throw new SetupException(program + ": " + result.errorLine());
            }
            if (!Directories.files(directory).equals(List.of(own.resolve("marker")))) {
                throw new SetupException(program + ": does not confine writes");
            }
        });
        return sandbox;
    }

    static FetchedPackages fetch(Apt apt, Path directory, Path scratch) {
        return apt.install(List.of("bubblewrap"), directory, scratch, (root, to) -> {
            new BundledPrograms(root).take(List.of("usr/bin/" + PROGRAM), to, scratch);
            BundledPrograms.launcher(to, PROGRAM, "");
        });
    }
}
