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

/**
 * Runs {@link Job}s, perhaps in parallel. Results come in the order of submission, so a search is alike on any engine.
 */
public interface Engine extends AutoCloseable {
    void submit(Job job);

    /**
     * Waits for the oldest job. Its result may be incomplete after a stop.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult take();

    /** Abandons the jobs whose results have not been taken, and waits until their VMs are free. */
    @Override
    void close();

    /**
     * Each thread has a {@link Worker}. The caller of {@link #take} runs jobs too, so one thread needs no further VM.
     */
    final class Threads implements Engine {
        private final Deque<FutureTask<JobResult>> pending = new ArrayDeque<>();
        private final AtomicBoolean closed;
        private final Map<Thread, Worker> workers = new ConcurrentHashMap<>();
        private final Function<Thread, Worker> newWorker;

        private final @Nullable ExecutorService helpers;

        private long stepsAlone;

        public Threads(Kernels kernels, int threads, Stop stop) {
            this(kernels, threads, /* stepsAlone= */ 0, stop);
        }

        /** Helpers start only after {@code stepsAlone} steps, since each has to boot VMs of its own. */
        public Threads(Kernels kernels, int threads, long stepsAlone, Stop stop) {
            this.stepsAlone = stepsAlone;
            AtomicBoolean closedFlag = new AtomicBoolean();
            this.closed = closedFlag;
            this.newWorker = _ -> new Worker(kernels, () -> closedFlag.get() || stop.shouldStop());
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
            // Run pending jobs instead of waiting. If a helper has begun a task already, run() returns at once.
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
                    // This has no effect until stepsAlone is used up.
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
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
