package dev.pagetwin.checker.model.guard;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a check in which the reference implementation does not return from a step. The {@link HangDetector} counts the
 * work of a user's design, but the reference is not instrumented, for speed. So it is watched from outside:
 *
 * <ol>
 *   <li>{@link #watch} runs the check on a thread of its own.
 *   <li>Each thread of the check calls {@link #beginStep} when it begins a boot or a step.
 *   <li>Twice a second, the watching thread samples the stacks of those threads. If one has stayed in the same step and
 *       in the same method of the implementation for {@link #MAX_SECONDS}, the check is given up.
 * </ol>
 *
 * <p>The limit is CPU time, so neither load nor a debugger matters. Java cannot stop the thread that is stuck: it runs
 * until the process ends.
 */
public final class Watchdog {
    /** The CPU time that one boot or step may spend in the implementation. */
    public static final int MAX_SECONDS = 10;

    /** The start of the message for an endless loop. */
    public static final String ENDLESS = "does not return from ";

    private static final long MILLIS_PER_SAMPLE = 500;

    /** The watchdog of the current thread. Threads that the check starts inherit it. */
    private static final InheritableThreadLocal<@Nullable Watchdog> OF_THREAD = new InheritableThreadLocal<>();

    /** The boot or step that each thread has begun last. */
    private final Map<Thread, WatchedStep> currentSteps = new ConcurrentHashMap<>();

    /** What the samples so far have shown of each thread. Only the watching thread uses this. */
    private final Map<Thread, StackSample> samples = new HashMap<>();

    /** One boot or one step. */
    public interface WatchedStep {
        /**
         * Ends the check, while the thread is stuck in a method.
         *
         * @throws RuntimeException an {@code UnshrunkFailure}, if the steps and their design are known
         */
        void giveUp(StackTraceElement loop);
    }

    /**
     * A thread's time in one call of the implementation.
     *
     * @param frames the methods that have been on its stack all the time, outermost first
     * @param sinceNanos the thread's CPU time when it was first seen there
     */
    private record StackSample(WatchedStep work, List<StackTraceElement> frames, long sinceNanos) {}

    private Watchdog() {}

    /**
     * Does some work, and returns its result or throws what it throws.
     *
     * @throws RuntimeException an {@code UnshrunkFailure}, if a step does not return
     * @throws IllegalStateException if the caller is interrupted
     */
    public static <T extends Object> T watch(Supplier<T> work) {
        Watchdog watchdog = new Watchdog();
        FutureTask<T> task = new FutureTask<>(() -> {
            OF_THREAD.set(watchdog);
            return work.get();
        });
        Thread worker = new Thread(task, "check");
        worker.setDaemon(true);
        worker.start();
        while (true) {
            try {
                return task.get(MILLIS_PER_SAMPLE, TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillWorking) {
                watchdog.sampleAllThreads();
            } catch (ExecutionException e) {
                throw CaughtExceptions.rethrow(Objects.requireNonNullElse(e.getCause(), e));
            } catch (InterruptedException e) {
                worker.interrupt();
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
    }

    /** The error of a method that does not return. */
    public static Throwable errorForHangIn(StackTraceElement loop) {
        return new HangDetector.Hang(ENDLESS + loop.getMethodName() + " in " + loop.getFileName());
    }

    /**
     * Notes the boot or step that the current thread begins now. Steps are told apart by the identity of {@code work},
     * so each call needs a new object.
     */
    public static void beginStep(WatchedStep work) {
        Watchdog watchdog = OF_THREAD.get();
        if (watchdog != null) {
            watchdog.currentSteps.put(Thread.currentThread(), work);
        }
    }

    private void sampleAllThreads() {
        currentSteps.keySet().removeIf(thread -> !thread.isAlive());
        samples.keySet().retainAll(currentSteps.keySet());
        currentSteps.forEach(this::sampleThread);
    }

    @SuppressWarnings("deprecation") // Java 17 has no Thread.threadId()
    private void sampleThread(Thread thread, WatchedStep work) {
        long nanos = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId());
        List<StackTraceElement> frames = new ArrayList<>(List.of(thread.getStackTrace()));
        // Put the outermost frame first.
        Collections.reverse(frames);
        StackSample previous = samples.get(thread);
        List<StackTraceElement> unchangedFrames =
                previous == null ? List.of() : commonPrefix(previous.frames(), frames);
        StackTraceElement loop = innermostOfImplementation(unchangedFrames);
        if (previous == null || previous.work() != work || loop == null) {
            // The thread has moved on, so its time starts again.
            samples.put(thread, new StackSample(work, frames, nanos));
        } else if (nanos - previous.sinceNanos() < TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
            samples.put(thread, new StackSample(work, unchangedFrames, previous.sinceNanos()));
        } else {
            work.giveUp(loop);
        }
    }

    private static boolean isInDesignOrChecker(StackTraceElement frame) {
        return CodeOrigin.isInDesign(frame) || frame.getClassName().startsWith("dev.pagetwin.checker.");
    }

    /** The outermost frames in which two stacks are in the same methods. */
    private static List<StackTraceElement> commonPrefix(List<StackTraceElement> first, List<StackTraceElement> second) {
        int depth = 0;
        while (depth < Math.min(first.size(), second.size())
                && first.get(depth).getClassName().equals(second.get(depth).getClassName())
                && first.get(depth).getMethodName().equals(second.get(depth).getMethodName())) {
            depth++;
        }
        return first.subList(0, depth);
    }

    /**
     * The innermost frame of the implementation. Null if there is none, or if that frame has called a design's hook or
     * the checker. In that case the loop is not in the implementation.
     */
    private static @Nullable StackTraceElement innermostOfImplementation(List<StackTraceElement> frames) {
        StackTraceElement innermost = null;
        for (StackTraceElement frame : frames) {
            if (CodeOrigin.isInImplementation(frame)) {
                innermost = frame;
            } else if (isInDesignOrChecker(frame)) {
                innermost = null;
            }
        }
        return innermost;
    }
}
