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
 * work of a user's design, but the reference runs unchanged, for speed. So the check gets a thread of its own, and the
 * caller watches the stacks of all threads that take steps for it. The limit is CPU time, so neither load nor a
 * debugger matters. Java cannot stop the thread that is stuck: it runs until the process ends.
 */
public final class Watchdog {
    /** The CPU time that one boot or step may spend in the implementation. */
    public static final int MAX_SECONDS = 10;

    public static final String ENDLESS = "does not return from ";

    private static final long MILLIS_PER_LOOK = 500;

    private static final InheritableThreadLocal<@Nullable Watchdog> OF_THREAD = new InheritableThreadLocal<>();

    private final Map<Thread, Followed> followed = new ConcurrentHashMap<>();
    private final Map<Thread, Stay> stays = new HashMap<>();

    /** One boot or one step. */
    public interface Followed {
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
    private record Stay(Followed work, List<StackTraceElement> frames, long sinceNanos) {}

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
                return task.get(MILLIS_PER_LOOK, TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillWorking) {
                watchdog.look();
            } catch (ExecutionException e) {
                throw Thrown.rethrow(Objects.requireNonNullElse(e.getCause(), e));
            } catch (InterruptedException e) {
                worker.interrupt();
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
            }
        }
    }

    /** The error of a method that does not return. */
    public static Throwable hangIn(StackTraceElement loop) {
        return new HangDetector.Hang(ENDLESS + loop.getMethodName() + " in " + loop.getFileName());
    }

    /** Notes what the current thread begins now. Each call needs an object of its own. */
    public static void follow(Followed work) {
        Watchdog watchdog = OF_THREAD.get();
        if (watchdog != null) {
            watchdog.followed.put(Thread.currentThread(), work);
        }
    }

    private void look() {
        followed.keySet().removeIf(thread -> !thread.isAlive());
        stays.keySet().retainAll(followed.keySet());
        followed.forEach(this::lookAt);
    }

    @SuppressWarnings("deprecation") // Java 17 has no Thread.threadId()
    private void lookAt(Thread thread, Followed work) {
        long nanos = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId());
        List<StackTraceElement> frames = new ArrayList<>(List.of(thread.getStackTrace()));
        Collections.reverse(frames);
        Stay before = stays.get(thread);
        List<StackTraceElement> kept = before == null ? List.of() : common(before.frames(), frames);
        StackTraceElement loop = innermostOfImplementation(kept);
        if (before == null || before.work() != work || loop == null) {
            stays.put(thread, new Stay(work, frames, nanos));
        } else if (nanos - before.sinceNanos() < TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
            stays.put(thread, new Stay(work, kept, before.sinceNanos()));
        } else {
            work.giveUp(loop);
        }
    }

    private static List<StackTraceElement> common(List<StackTraceElement> first, List<StackTraceElement> second) {
        int depth = 0;
        while (depth < Math.min(first.size(), second.size())
                && first.get(depth).getClassName().equals(second.get(depth).getClassName())
                && first.get(depth).getMethodName().equals(second.get(depth).getMethodName())) {
            depth++;
        }
        return first.subList(0, depth);
    }

    /** Null if the frames have none of the implementation, or if it waits for a design's hook. */
    private static @Nullable StackTraceElement innermostOfImplementation(List<StackTraceElement> frames) {
        StackTraceElement innermost = null;
        for (StackTraceElement frame : frames) {
            if (Thrown.isOfImplementation(frame)) {
                innermost = frame;
            } else if (Thrown.isForeign(frame) || frame.getClassName().startsWith("dev.pagetwin.checker.")) {
                innermost = null;
            }
        }
        return innermost;
    }
}
