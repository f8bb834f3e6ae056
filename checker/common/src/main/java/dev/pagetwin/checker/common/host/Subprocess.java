package dev.pagetwin.checker.common.host;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs an external program, and kills it on a timeout, on an interrupt, and at JVM exit. */
public final class Subprocess {
    private final List<String> command;
    private final Map<String, String> environment = new HashMap<>(Map.of("LC_ALL", "C"));
    private @Nullable Path directory;

    public Subprocess(List<String> command) {
        this.command = List.copyOf(command);
    }

    public Subprocess(String... command) {
        this(List.of(command));
    }

    public Subprocess withEnvironment(String name, String value) {
        environment.put(name, value);
        return this;
    }

    public Subprocess inDirectory(Path where) {
        directory = where;
        return this;
    }

    public record Result(int code, String out, String err) {
        public boolean succeeded() {
            return code == 0;
        }

        /**
         * @throws SetupException if the command failed. The message is {@code prefix} followed by {@link #errorLine}
         */
        public String outputOrThrow(String prefix) {
            if (!succeeded()) {
                throw new SetupException(prefix + errorLine());
            }
            return out;
        }

        /** The first line that looks like an error message, else the last line, else the exit code. */
        public String errorLine() {
            List<String> lines = (out + "\n" + err)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
            return lines.stream()
                    .filter(line -> line.startsWith("E: ") || line.contains("error: "))
                    .findFirst()
                    .map(Result::tidy)
                    .orElse(lines.isEmpty() ? "exit code " + code : lines.getLast());
        }

        /** Shortens apt's "E: Some problem. Updates for ..." to "Some problem". */
        private static String tidy(String errorLine) {
            return errorLine
                    .replaceFirst("^E: ", "")
                    .replaceFirst("\\.( Updates for .*)?$", "")
                    .replaceAll("\\s+", " ");
        }
    }

    /**
     * The output goes to temporary files in {@code scratch}, since a pipe could fill up.
     *
     * @throws SetupException if the command cannot start, exceeds the limit, or is interrupted
     * @throws UncheckedIOException if its output cannot be read back
     */
    public Result run(Path scratch, Duration limit) {
        try {
            Files.createDirectories(scratch);
            Path out = Files.createTempFile(scratch, "out", /* suffix= */ null);
            Path err = Files.createTempFile(scratch, "err", /* suffix= */ null);
            try {
                int code = runWithOutputTo(out, err, limit);
                return new Result(code, readText(out), readText(err));
            } finally {
                Files.deleteIfExists(out);
                Files.deleteIfExists(err);
            }
        } catch (IOException e) {
            throw new SetupException(command.get(0) + ": cannot be run, " + e.getMessage(), e);
        }
    }

    private int runWithOutputTo(Path out, Path err, Duration limit) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command));
        builder.environment().putAll(environment);
        if (directory != null) {
            builder.directory(directory.toFile());
        }
        builder.redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
        Process process = builder.start();
        Thread killer = new Thread(process::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(killer);
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new SetupException(command.get(0) + ": timed out after " + limit.toSeconds() + " s");
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SetupException(command.get(0) + ": interrupted", e);
        } finally {
            process.destroyForcibly();
            removeShutdownHook(killer);
        }
    }

    private static void removeShutdownHook(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The JVM is ending, and the hook has run or will.
            return;
        }
    }

    private static String readText(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The property {@code pagetwin.env.NAME} takes precedence, since a test cannot change its JVM's environment. */
    public static @Nullable String getenv(String name) {
        return System.getProperty("pagetwin.env." + name, System.getenv(name));
    }

    public static @Nullable Path findOnPath(String name) {
        String path = getenv("PATH");
        for (String directory : (path == null ? "" : path).split(File.pathSeparator)) {
            Path file = Path.of(directory.isEmpty() ? "." : directory, name);
            if (Files.isExecutable(file) && !Files.isDirectory(file)) {
                return file.toAbsolutePath();
            }
        }
        return null;
    }
}
