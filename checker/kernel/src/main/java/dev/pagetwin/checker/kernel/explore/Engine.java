package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.stop.Stop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs jobs. Their results come in a fixed order, so a search is the same on any engine. */
public interface Engine {
    Results run(List<Job> jobs);

    /** The results of some jobs, in their order. Closing it gives up the rest. */
    interface Results extends AutoCloseable {
        /** Waits. After a stop the result may lack some calls. Throws what a {@code Runner} may. */
        Expansion next();

        @Override
        default void close() {}
    }

    /** Runs jobs in so many threads of this process. */
    static Engine threads(Kernels kernels, int threads, Stop stop) {
        return jobs -> new Results() {
            private final ExecutorService pool = Executors.newFixedThreadPool(threads);
            private final Iterator<Job> waiting = jobs.iterator();
            private final Deque<CompletableFuture<Expansion>> running = new ArrayDeque<>();
            private volatile boolean closed;

            @Override
            public Expansion next() {
                while (waiting.hasNext() && running.size() <= 4 * (threads - 1)) {
                    Job job = waiting.next();
                    running.add(CompletableFuture.supplyAsync(
                            () -> Expander.expand(kernels, job, () -> closed || stop.requested()), pool));
                }
                try {
                    return running.remove().join();
                } catch (CompletionException e) {
                    throw e.getCause() instanceof RuntimeException cause ? cause : e;
                }
            }

            /** Waits until the threads have given their VMs back. */
            @Override
            public void close() {
                closed = true;
                running.forEach(rest -> rest.handle((result, error) -> true).join());
                pool.shutdown();
            }
        };
    }
}
