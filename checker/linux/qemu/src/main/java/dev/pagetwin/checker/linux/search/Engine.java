package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs jobs. Their results come in the order of their submission, so a search is the same on any engine. */
public interface Engine extends AutoCloseable {
    void submit(Job job);

    /**
     * Waits for the result of the oldest job. After a stop the result may be incomplete.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult take();

    /** Gives up the other jobs, and waits until their VMs are free. */
    @Override
    void close();

    /**
     * Runs jobs on threads of this process, each with a {@link Worker} of its own. The thread that calls {@link #take}
     * runs jobs too, so a search with one thread needs only the VMs that this thread has.
     */
    final class Threads implements Engine {
        private final Deque<FutureTask<JobResult>> pending = new ArrayDeque<>();
        private final AtomicBoolean closed;
        private final Map<Thread, Worker> workers = new ConcurrentHashMap<>();
        private final Function<Thread, Worker> newWorker;

        /** The threads other than the caller's, or null if there are none. */
        private final @Nullable ExecutorService helpers;

        /** The steps of the budget that the caller's thread has yet to run before the helpers start. */
        private long stepsAlone;

        public Threads(Kernels kernels, int threads, Stop stop) {
            this(kernels, threads, /* stepsAlone= */ 0, stop);
        }

        /**
         * The other threads start after {@code stepsAlone} steps, because starting is costly: each thread has to boot
         * guests of its own.
         */
        public Threads(Kernels kernels, int threads, long stepsAlone, Stop stop) {
            this.stepsAlone = stepsAlone;
            AtomicBoolean closedFlag = new AtomicBoolean();
            this.closed = closedFlag;
            this.newWorker = thread -> new Worker(kernels, () -> closedFlag.get() || stop.shouldStop());
            this.helpers = threads > 1 ? Executors.newFixedThreadPool(threads - 1) : null;
        }

        @Override
        public void submit(Job job) {
            FutureTask<JobResult> task = new FutureTask<>(() ->
                    workers.computeIfAbsent(Thread.currentThread(), newWorker).run(job));
            pending.add(task);
            offerToHelpers(task);
        }

        private void offerToHelpers(FutureTask<JobResult> task) {
            if (helpers != null && stepsAlone <= 0) {
                helpers.execute(task);
            }
        }

        /**
         * @throws RuntimeException if the job threw it
         * @throws IllegalStateException if the wait is interrupted
         */
        @Override
        public JobResult take() {
            // This thread works until the oldest job is done. If another thread has begun a task, run() returns at
            // once.
            for (FutureTask<JobResult> task : pending) {
                if (pending.element().isDone()) {
                    break;
                }
                task.run();
            }
            try {
                JobResult result = pending.remove().get();
                if (stepsAlone > 0) {
                    stepsAlone -= result.steps();
                    pending.forEach(this::offerToHelpers);
                }
                return result;
            } catch (ExecutionException | InterruptedException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
            }
        }

        @Override
        public void close() {
            closed.set(true);
            ExecutorService pool = helpers;
            try {
                if (pool != null) {
                    pool.shutdown();
                    pool.awaitTermination(1, TimeUnit.DAYS);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
