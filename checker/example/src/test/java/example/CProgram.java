package example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.opentest4j.TestAbortedException;

/** Compiles the program of {@link LinuxMemory}. */
final class CProgram {
    private CProgram() {}

    /** Returns the path of the executable. Skips the test on another system than Linux, or without the compiler. */
    static String compileWith(String compiler, String... options) throws IOException, InterruptedException {
        if (!System.getProperty("os.name").equals("Linux")) {
            throw new TestAbortedException("needs Linux");
        }
        Path source = Path.of(System.getProperty("example.directory", ""), "src/main/c/memory.c");
        Path executable = Files.createTempFile("memory", "");
        executable.toFile().deleteOnExit();
        ProcessBuilder command = new ProcessBuilder(compiler, "-O2", "-o", executable.toString(), source.toString());
        command.command().addAll(List.of(options));
        Process process;
        try {
            process = command.redirectErrorStream(true).start();
        } catch (IOException _) {
            throw new TestAbortedException("needs " + compiler);
        }
        String messages = process.inputReader().readAllAsString();
        if (process.waitFor() != 0) {
            throw new IllegalStateException(messages);
        }
        return executable.toString();
    }
}
