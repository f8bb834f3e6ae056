package dev.pagetwin.checker.model.guard;

import java.lang.management.ManagementFactory;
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
 * Detects an endless loop in the reference implementation, which for speed is not instrumented. The caller of
 * {@link #watch} samples the stack of each thread that has called {@link #beginStep}, twice a second. The limit is CPU
 * time, so neither load nor a debugger matters. Java cannot stop the stuck thread: it runs until the process ends.
 */
public final class Watchdog {
    /** The CPU time that one step may spend in one method of the implementation. */
    public static final int MAX_SECONDS = 10;

    public static final String HANG_MESSAGE_PREFIX = "does not return from ";

    private static final long MILLIS_PER_SAMPLE = 500;

    /** Threads that the test starts inherit the watchdog. */
    private static final InheritableThreadLocal<@Nullable Watchdog> OF_THREAD = new InheritableThreadLocal<>();

    private final Map<Thread, WatchedStep> currentSteps = new ConcurrentHashMap<>();

    /** Only the thread that has called {@link #watch} uses this. */
    private final Map<Thread, StableStack> stableStacks = new HashMap<>();

    public interface WatchedStep {
        /**
         * Ends the test by throwing, because this step is stuck in the method {@code stuckIn}.
         *
         * @throws RuntimeException an {@code UnshrunkFailure}, which reports the steps so far. A report must name the
         *     design under test, so if that is not known, nothing is thrown and the test goes on
         */
        void giveUp(StackTraceElement stuckIn);
    }

    /** The frames that a thread's latest samples share, outermost first, and its CPU time at the first of them. */
    private record StableStack(WatchedStep step, List<StackTraceElement> frames, long startCpuNanos) {}

    private Watchdog() {}

    /**
     * @throws RuntimeException from {@link WatchedStep#giveUp}, if a step does not return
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

    public static Throwable errorForHangIn(StackTraceElement stuckIn) {
        return new HangDetector.Hang(HANG_MESSAGE_PREFIX + stuckIn.getMethodName() + " in " + stuckIn.getFileName());
    }

    /** Steps are told apart by identity, so each call needs a new object. */
    public static void beginStep(WatchedStep step) {
        Watchdog watchdog = OF_THREAD.get();
        if (watchdog != null) {
            watchdog.currentSteps.put(Thread.currentThread(), step);
        }
    }

    private void sampleAllThreads() {
        currentSteps.keySet().removeIf(thread -> !thread.isAlive());
        stableStacks.keySet().retainAll(currentSteps.keySet());
        currentSteps.forEach(this::sampleThread);
    }

    private void sampleThread(Thread thread, WatchedStep step) {
        long cpuNanos = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId());
        List<StackTraceElement> stack = stackOutermostFirst(thread);
        StableStack stable = stableStacks.get(thread);
        if (stable == null || stable.step() != step) {
            stableStacks.put(thread, new StableStack(step, stack, cpuNanos));
            return;
        }
        List<StackTraceElement> unchangedFrames = commonPrefix(stable.frames(), stack);
        StackTraceElement suspect = innermostOfImplementation(unchangedFrames);
        if (suspect == null) {
            // The thread has not stayed in a method of the implementation. Restart its clock.
            stableStacks.put(thread, new StableStack(step, stack, cpuNanos));
        } else if (cpuNanos - stable.startCpuNanos() < TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
            stableStacks.put(thread, new StableStack(step, unchangedFrames, stable.startCpuNanos()));
        } else {
            step.giveUp(suspect);
        }
    }

    private static List<StackTraceElement> stackOutermostFirst(Thread thread) {
        return List.of(thread.getStackTrace()).reversed();
    }

    private static List<StackTraceElement> commonPrefix(List<StackTraceElement> first, List<StackTraceElement> second) {
        int depth = 0;
        while (depth < Math.min(first.size(), second.size())
                && first.get(depth).getClassName().equals(second.get(depth).getClassName())
                && first.get(depth).getMethodName().equals(second.get(depth).getMethodName())) {
            depth++;
        }
        return first.subList(0, depth);
    }

    /** Null if that frame has called a design or the checker, since the loop is then in the callee. */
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

    private static boolean isInDesignOrChecker(StackTraceElement frame) {
        return CodeOrigin.isInDesign(frame) || frame.getClassName().startsWith("dev.pagetwin.checker.");
    }
}
