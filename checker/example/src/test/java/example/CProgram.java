package example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.lifecycle.SkipExecutionHook.SkipResult;

/** Compiles the program of {@link LinuxMemory}. */
final class CProgram {
    private CProgram() {}

    static SkipResult skipWithout(String compiler) {
        boolean isThere = System.getProperty("os.name").equals("Linux")
                && Stream.of(System.getenv().getOrDefault("PATH", "").split(":"))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, compiler)));
        return isThere ? SkipResult.doNotSkip() : SkipResult.skip("needs Linux and " + compiler);
    }

    /** Returns the path of the executable. */
    static String compileWith(String compiler, String... options) throws IOException, InterruptedException {
        Path source = Path.of(System.getProperty("example.directory", ""), "src/main/c/memory.c");
        Path executable = Files.createTempFile("memory", "");
        executable.toFile().deleteOnExit();
        ProcessBuilder command = new ProcessBuilder(compiler, "-O2", "-o", executable.toString(), source.toString());
        command.command().addAll(List.of(options));
        Process process = command.redirectErrorStream(true).start();
        String messages = process.inputReader().readAllAsString();
        if (process.waitFor() != 0) {
            throw new IllegalStateException(messages);
        }
        return executable.toString();
    }
}
