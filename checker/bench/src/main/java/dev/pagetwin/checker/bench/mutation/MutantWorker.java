package dev.pagetwin.checker.bench.mutation;

import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A JVM that tests mutants until one hangs. A line of its input names a detector and a directory for {@link MutantLoader}. The reply
 * is a line with the result, followed by the indices of the probes that were executed.
 */
public final class MutantWorker {
    /** The exit code after a hang. {@code -XX:+ExitOnOutOfMemoryError} gives the same. */
    static final int HUNG = 3;

    /** The CPU time without progress that counts as a hang. The unmutated runs must stay below it too. */
    private static final long HANG_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final BitSet EXECUTED = new BitSet();

    private static volatile long lastProgressNanos;

    private MutantWorker() {}

    /**
     * Answers requests until the input ends.
     *
     * @throws IOException if the input cannot be read
     * @throws ReflectiveOperationException if a detector cannot be loaded
     */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        PrintStream replies = System.out;
        // jqwik prints a report of each property.
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        ScheduledExecutorService watchdog = Executors.newSingleThreadScheduledExecutor();
        watchdog.scheduleWithFixedDelay(MutantWorker::haltIfHung, 1, 1, TimeUnit.SECONDS);
        try (BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String request = requests.readLine(); request != null; request = requests.readLine()) {
                String[] words = request.split(" ", 2);
                replies.println(test(words[0], Path.of(words[1])));
            }
        } finally {
            watchdog.shutdown();
        }
    }

    private static String test(String detector, Path classes) throws ReflectiveOperationException {
        madeProgress();
        EXECUTED.clear();
        ClassLoader loader = new MutantLoader(classes);
        Thread.currentThread().setContextClassLoader(loader);
        Object result = loader.loadClass(MutantDetector.class.getName())
                .getMethod("run", String.class, Path.class)
                .invoke(null, detector, classes);
        return result + EXECUTED.stream().mapToObj(index -> " " + index).collect(Collectors.joining());
    }

    /** Records that a probe has run. The detectors step the implementation on one thread at a time. */
    public static void executed(int index) {
        EXECUTED.set(index);
    }

    /** Restarts the watchdog's clock. */
    public static void madeProgress() {
        lastProgressNanos = cpuNanos();
    }

    private static void haltIfHung() {
        if (cpuNanos() - lastProgressNanos > HANG_NANOS) {
            Runtime.getRuntime().halt(HUNG);
        }
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }
}
