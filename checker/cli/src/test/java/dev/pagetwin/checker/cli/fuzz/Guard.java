package dev.pagetwin.checker.cli.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** Runs inputs on a target, enforces the limits on time and memory, and counts the results. */
final class Guard {
    /** The most that may be allocated for an input, whether or not it is garbage soon after. */
    static final long MAX_BYTES = 1L << 29;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final FuzzTarget target;

    /** The CPU time that an input may take. */
    private final Duration maxTime;

    private long inputs;
    private long read;
    private long slowest;
    private long hungriest;
    private int largest;

    /** A guard for tests. It does not limit time, since the result of a test must not depend on the machine's load. */
    Guard(FuzzTarget target) {
        this(target, ChronoUnit.FOREVER.getDuration());
    }

    Guard(FuzzTarget target, Duration maxTime) {
        this.target = target;
        this.maxTime = maxTime;
    }

    /** Whether the input was read; any crash is thrown. */
    boolean take(byte[] input) throws Exception {
        long time = THREADS.getCurrentThreadCpuTime();
        long memory = THREADS.getCurrentThreadAllocatedBytes();
        boolean taken = target.take(input);
        long bytes = THREADS.getCurrentThreadAllocatedBytes() - memory;
        long nanos = THREADS.getCurrentThreadCpuTime() - time;
        inputs++;
        read += taken ? 1 : 0;
        slowest = Math.max(slowest, nanos);
        hungriest = Math.max(hungriest, bytes);
        largest = Math.max(largest, input.length);
        if (Duration.ofNanos(nanos).compareTo(maxTime) > 0) {
            throw new AssertionError("an input took " + nanos / 1_000_000 + " ms, at most " + maxTime.toMillis());
        }
        if (bytes > MAX_BYTES) {
            throw new AssertionError("an input took " + bytes + " bytes of memory, at most " + MAX_BYTES);
        }
        return taken;
    }

    /** The statistics of the run in one line, for {@code fuzz.sh}. */
    String summary() {
        return String.format(
                Locale.ROOT,
                "fuzzed %s: inputs %d, read %d, slowest %.0f ms, most memory %d KB, largest %d bytes",
                target.name(),
                inputs,
                read,
                slowest / 1e6,
                hungriest >> 10,
                largest);
    }
}
