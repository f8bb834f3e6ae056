package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.SentKeys;
import dev.pagetwin.checker.model.explore.engine.SliceWork;
import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Per-process cache shared by the tasks of a search. Holds the model and its workers, which cost more to create than
 * many tasks cost to run, and the {@link SentKeys} of each slice.
 */
final class Workers {
    private static @Nullable Workers latest;

    private final Order order;
    private final Model model;
    private final Deque<SliceWork> idle = new ArrayDeque<>();
    private final Map<Integer, SentKeys> sent = new HashMap<>();

    /** Identifies a search, its model and its partitioning. */
    record Order(UUID search, ModelSource source, int partitions, int slices) implements Serializable {
        private static final long serialVersionUID = 1L;

        Order withSlices(int count) {
            return new Order(search, source, partitions, count);
        }
    }

    private Workers(Order order) {
        this.order = order;
        this.model = order.source().model();
    }

    private static synchronized Workers on(Order order) {
        Workers workers = latest;
        if (workers == null || !workers.order.equals(order)) {
            workers = new Workers(order);
            latest = workers;
        }
        return workers;
    }

    /** Borrows a worker for exclusive use until {@code release}. */
    static SliceWork borrow(Order order) {
        Workers workers = on(order);
        SliceWork work;
        synchronized (workers) {
            work = workers.idle.pollLast();
        }
        return work == null ? new SliceWork(workers.model, order.partitions(), order.slices()) : work;
    }

    /**
     * Takes this process's cache of keys that the slice sent at lower levels, for exclusive use by one task attempt.
     */
    static SentKeys takeSent(Order order, SliceWork work, int slice, int level) {
        Workers workers = on(order);
        SentKeys known;
        synchronized (workers) {
            known = workers.sent.remove(slice);
        }
        return known != null && known.fits(level) ? known : work.sent(slice);
    }

    static synchronized void release(Order order, SentKeys known) {
        Workers workers = latest;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.sent.put(known.slice(), known);
            }
        }
    }

    /** Frees this process's cache for a finished search. */
    static synchronized void forget(Order order) {
        if (latest != null && latest.order.search().equals(order.search())) {
            latest = null;
        }
    }

    static synchronized void release(Order order, SliceWork work) {
        Workers workers = latest;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.idle.addLast(work);
            }
        }
    }
}
