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
 * Runs {@link Job}s, which are the batches of tests of a search for kernel bugs. An engine may run jobs in parallel,
 * but returns their results in the order of submission. So a search goes the same way on any engine.
 */
public interface Engine extends AutoCloseable {
    void submit(Job job);

    /**
     * Waits for the result of the oldest job. The result may be incomplete if the search has been asked to stop.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    JobResult take();

    /** Abandons the jobs whose results have not been taken, and waits until their VMs are free. */
    @Override
    void close();

    /**
     * Runs jobs on threads of this process. Each thread has a {@link Worker} of its own, which runs the job in VMs. The
     * thread that calls {@link #take} runs jobs too, so a search with one thread starts no further thread or VM.
     */
    final class Threads implements Engine {
        private final Deque<FutureTask<JobResult>> pending = new ArrayDeque<>();
        private final AtomicBoolean closed;
        private final Map<Thread, Worker> workers = new ConcurrentHashMap<>();
        private final Function<Thread, Worker> newWorker;

        /** The threads other than the caller's, or null if there are none. */
        private final @Nullable ExecutorService helpers;

        /**
         * How much more work the caller's thread does alone before the helpers start, in steps. A step is about the
         * cost of one system call.
         */
        private long stepsAlone;

        public Threads(Kernels kernels, int threads, Stop stop) {
            this(kernels, threads, /* stepsAlone= */ 0, stop);
        }

        /**
         * Creates an engine whose helper threads start only after the caller's thread has done {@code stepsAlone} steps
         * of work. Starting them is costly, since each thread has to boot VMs of its own.
         */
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
            // Instead of waiting idly, run pending jobs until the oldest is done. If a helper has begun a task already,
            // run() returns at once.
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
                    // This has no effect until stepsAlone is used up. Then the helpers get all jobs that are pending.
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
