package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** @param compiler its command, with any options */
record DriverCompiler(List<String> compiler, Path directory) {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** @throws SetupException if there is no such compiler, or it fails */
    Path compileDriver() {
        if (!RunnerProcess.exists(compiler.getFirst())) {
            throw new SetupException(
                    "found no C compiler " + compiler.getFirst() + "; install it, or name another with --cc");
        }
        write("calls.h", Resource.text(DriverCompiler.class, "calls.h"));
        return compile("driver", Resource.text(DriverCompiler.class, "driver.c"), "-O2");
    }

    /** @throws SetupException if the compiler fails */
    Path compile(String name, String source, String... options) {
        Path program = directory.resolve(name);
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of(
                "-static", "-o", program.toString(), write(name + ".c", source).toString()));
        run(arguments).outputOrThrow(compiler.getFirst() + " cannot build a static program: ");
        return program;
    }

    /** The architecture and the system, such as {@code aarch64-linux-gnu}. */
    String target() {
        return run(List.of("-dumpmachine")).out().strip();
    }

    private Subprocess.Result run(List<String> arguments) {
        return new Subprocess(
                        Stream.concat(compiler.stream(), arguments.stream()).toList())
                .run(directory, LIMIT);
    }

    private Path write(String name, String text) {
        try {
            return Files.writeString(directory.resolve(name), text);
        } catch (IOException e) {
            throw Directories.cannotWrite(directory, e);
        }
    }
}
