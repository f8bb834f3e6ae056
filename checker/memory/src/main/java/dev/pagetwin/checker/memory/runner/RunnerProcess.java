package dev.pagetwin.checker.memory.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Stop;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The user's command while it runs one program. No call waits for it without a limit, and it leaves no process. */
final class RunnerProcess implements AutoCloseable {
    /** A boot under an emulator, on a busy machine. */
    static final Duration START = Duration.ofMinutes(1);

    /**
     * A process group of its own lets even the orphans be killed. A second group does so if pagetwin is killed. Under
     * job control, bash would report a quick end as if the runner had said it.
     */
    private static final String WRAPPER = """
            ulimit -c 0; exec 3>&2 2>/dev/null; set -m
            "$@" 2>&3 3>&- & runner=$!
            { while kill -0 $$ && kill -0 $PPID; do sleep 1; done; kill -9 -- -$runner; } <&- >&- 2>&- 3>&- & set +m
            exec 2>&3 3>&-
            trap 'kill -9 -- -$runner -$! 2>/dev/null' EXIT
            disown $!; wait $runner""";

    private static final String WRAPPER_NAME = "runner";
    private static final long POLL_MS = 20;
    private static final long GRACE_MS = 2_000;
    private static final int LONGEST_LINE = 200;

    private final Process process;
    private final Stop stop;
    private final BlockingQueue<Optional<Matcher>> matches = new LinkedBlockingQueue<>();
    private final ExecutorService writer =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    private final Thread killer;
    private volatile String lastOutput = "";
    private volatile String lastError = "";
    private boolean hasEnded;

    private RunnerProcess(Process process, Stop stop) {
        this.process = process;
        this.stop = stop;
        killer = new Thread(() -> kill(process));
    }

    /**
     * @param wanted what to look for in its standard output. A console echoes, and adds lines of its own
     * @throws SetupException if there is no such command
     */
    static RunnerProcess start(List<String> command, Path program, Pattern wanted, Stop stop) {
        if (!command.isEmpty() && !exists(command.getFirst())) {
            throw new SetupException("the runner does not start: found no executable " + command.getFirst());
        }
        List<String> words = new ArrayList<>(List.of("bash", "-c", WRAPPER, WRAPPER_NAME));
        words.addAll(command);
        words.add(program.toString());
        try {
            RunnerProcess runner = new RunnerProcess(new ProcessBuilder(words).start(), stop);
            runner.listen(wanted);
            return runner;
        } catch (IOException e) {
            throw new SetupException("the runner does not start: " + e.getMessage(), e);
        }
    }

    static boolean exists(String executable) {
        return executable.contains("/")
                ? Files.isExecutable(Path.of(executable)) && !Files.isDirectory(Path.of(executable))
                : Subprocess.findOnPath(executable) != null;
    }

    private void listen(Pattern wanted) {
        Runtime.getRuntime().addShutdownHook(killer);
        Thread errors = Thread.ofPlatform()
                .daemon()
                .start(() -> forEachLine(process.getErrorStream(), line -> lastError = line));
        Thread.ofPlatform().daemon().start(() -> {
            forEachLine(process.getInputStream(), line -> {
                Matcher matcher = wanted.matcher(line);
                if (matcher.find()) {
                    matches.add(Optional.of(matcher));
                } else {
                    lastOutput = line;
                }
            });
            try {
                errors.join(GRACE_MS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            matches.add(Optional.empty());
        });
    }

    private static void forEachLine(InputStream stream, Consumer<String> action) {
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream, UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.isBlank()) {
                    action.accept(line);
                }
            }
        } catch (IOException _) {
            // The runner has been killed.
        }
    }

    /** Does not wait, since a runner that hangs reads nothing. */
    void send(String text) {
        writer.execute(() -> {
            try {
                process.getOutputStream().write(text.getBytes(UTF_8));
                process.getOutputStream().flush();
            } catch (IOException _) {
                // The runner has ended, which the reader sees too.
            }
        });
    }

    /**
     * Returns null if the output {@link #hasEnded}, or the time is up.
     *
     * @throws CancellationException at Ctrl-C, which may have ended the runner too
     */
    @Nullable
    Matcher next(Duration limit) {
        try {
            // Polls are counted, so that a laptop's sleep is no hang.
            for (long polls = limit.toMillis() / POLL_MS; !hasEnded && polls >= 0 && !stop.shouldStop(); polls--) {
                Optional<Matcher> next = matches.poll(POLL_MS, TimeUnit.MILLISECONDS);
                if (next != null && next.isPresent()) {
                    return next.get();
                }
                hasEnded = next != null;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
        if (stop.shouldStop()) {
            throw new CancellationException();
        }
        return null;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** The last line of its own, for a message. */
    String lastWords() {
        String line = (lastError.isEmpty() ? lastOutput : lastError)
                .replaceFirst("^" + WRAPPER_NAME + ": (line \\d+: )?", "");
        boolean isText = line.chars().noneMatch(c -> c == '\uFFFD' || c < '\t');
        return !isText
                ? ""
                : line.substring(0, Math.min(line.length(), LONGEST_LINE)).strip();
    }

    /** Lets a program that has been told to end do so, since a runner may have something to clean up. */
    void awaitEnd() {
        waitFor(process);
    }

    @Override
    public void close() {
        writer.shutdownNow();
        kill(process);
        try {
            Runtime.getRuntime().removeShutdownHook(killer);
        } catch (IllegalStateException _) {
            // The JVM is ending.
        }
    }

    /** A sandbox may have left the process group. */
    private static void kill(Process process) {
        List<ProcessHandle> descendants = process.descendants().toList();
        process.toHandle().destroy();
        waitFor(process);
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    private static void waitFor(Process process) {
        try {
            process.waitFor(GRACE_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
