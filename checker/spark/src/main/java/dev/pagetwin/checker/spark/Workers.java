package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.SentKeys;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A cache, in each executor process, of what the tasks of one search can reuse. Creating the model and a
 * {@link SliceWorker} (a <em>worker</em>) costs more than running many tasks, so a task borrows an idle worker and
 * releases it afterwards. Each slice (a shard of the state space) also has {@link SentKeys}, its record of the states
 * that it has already sent to other slices. These are borrowed and released in the same way.
 *
 * <p>Only the latest search is cached. Anything that is released for another search is dropped.
 */
final class Workers {
    private static @Nullable Workers current;

    private final Order order;
    private final Model model;
    private final Deque<SliceWorker> idle = new ArrayDeque<>();
    private final Map<Integer, SentKeys> sentKeysBySlice = new HashMap<>();

    /** What a task must know of its search: its id, how to build its model, and how its states are divided. */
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

    /** The cache for this order. A cache for any other order is dropped. */
    private static synchronized Workers forOrder(Order order) {
        Workers workers = current;
        if (workers == null || !workers.order.equals(order)) {
            workers = new Workers(order);
            current = workers;
        }
        return workers;
    }

    /** Borrows a worker for exclusive use until {@code release}. */
    static SliceWorker borrow(Order order) {
        Workers workers = forOrder(order);
        SliceWorker work;
        synchronized (workers) {
            work = workers.idle.pollLast();
        }
        return work == null ? new SliceWorker(workers.model, order.partitions(), order.slices()) : work;
    }

    /**
     * Takes the slice's cache of sent keys for exclusive use by one task attempt. Returns an empty cache if this
     * process has no cache that is valid at this level of the search.
     */
    static SentKeys takeSent(Order order, SliceWorker work, int slice, int level) {
        Workers workers = forOrder(order);
        SentKeys sentKeys;
        synchronized (workers) {
            sentKeys = workers.sentKeysBySlice.remove(slice);
        }
        // work.newSentKeys() creates an empty cache.
        return sentKeys != null && sentKeys.isUsableAtLevel(level) ? sentKeys : work.newSentKeys(slice);
    }

    static synchronized void release(Order order, SentKeys sentKeys) {
        Workers workers = current;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.sentKeysBySlice.put(sentKeys.slice(), sentKeys);
            }
        }
    }

    /** Frees this process's cache for a finished search. */
    static synchronized void forget(Order order) {
        if (current != null && current.order.search().equals(order.search())) {
            current = null;
        }
    }

    static synchronized void release(Order order, SliceWorker work) {
        Workers workers = current;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.idle.addLast(work);
            }
        }
    }
}
