package dev.pagetwin.checker.spark;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The master and two workers of the manual's script, local-cluster. */
final class Standalone implements Closeable {
    private static final int TRIES = 300;

    private final Path directory;
    private final Process script;
    private final String master;

    Standalone(Path directory) throws IOException {
        this.directory = directory;
        Path program = Path.of(System.getProperty("pagetwin.root"), "checker/spark/local-cluster");
        ProcessBuilder builder = new ProcessBuilder(program.toString(), directory.toString(), "" + freePort())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        this.script = builder.start();
        this.master = script.inputReader().readLine();
        assertThat(master).as("the first line of %s", program).startsWith("spark://");
    }

    static String classPath() {
        return System.getProperty("java.class.path");
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    String master() {
        return master;
    }

    /** Executor settings for tests: class path, small heap and short timeouts. */
    static Map<String, String> conf() {
        return Map.of(
                "spark.executor.extraClassPath", classPath(),
                "spark.executor.memory", "600m",
                // Most of them live for seconds.
                "spark.executor.extraJavaOptions", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
                "spark.executor.cores", "1",
                "spark.scheduler.minRegisteredResourcesRatio", "1.0",
                // On a busy machine, an executor can take longer to start than the default of 30 s.
                "spark.scheduler.maxRegisteredResourcesWaitingTime", "10min",
                "spark.shuffle.io.retryWait", "200ms",
                "spark.shuffle.io.maxRetries", "2");
    }

    /** Kills the executor of worker 0 or 1, waiting for it if it is not there yet. */
    void killExecutor(int worker) {
        try {
            for (int tries = 0; tries < TRIES; tries++) {
                List<ProcessHandle> executors = script.children()
                        .filter(process -> process.children().findAny().isPresent())
                        .sorted()
                        .skip(worker)
                        .limit(1)
                        .flatMap(ProcessHandle::children)
                        .toList();
                if (!executors.isEmpty()) {
                    executors.forEach(ProcessHandle::destroyForcibly);
                    return;
                }
                Thread.sleep(100);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        throw new IllegalStateException("no executor to kill; see " + directory);
    }

    /** The processes write to the directory until they exit. */
    @Override
    public void close() {
        List<ProcessHandle> family = script.descendants().toList();
        script.destroy();
        script.onExit().join();
        family.forEach(ProcessHandle::destroyForcibly);
        family.forEach(member -> member.onExit().join());
    }
}
