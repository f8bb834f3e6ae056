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
 * A cache, in each Spark process, of the objects that the tasks of one search can reuse. The search divides a model's
 * states into <em>slices</em>, and each task works on one slice. The cache holds two kinds of object:
 *
 * <ul>
 *   <li>A {@link SliceWorker} (a <em>worker</em>) computes the successors of states. Creating a worker and its model
 *       costs more than running many tasks, so a task borrows an idle worker and releases it afterwards.
 *   <li>{@link SentKeys} records the states that a slice has already sent to other slices, so that it need not send
 *       them again. A task takes the record of its slice, and releases it afterwards.
 * </ul>
 *
 * <p>Only the latest search is cached. Anything that is released for another search is dropped.
 */
final class Workers {
    /** The cache of the latest search, or null if there is none. */
    private static @Nullable Workers current;

    private final Order order;
    private final Model model;
    private final Deque<SliceWorker> idle = new ArrayDeque<>();
    private final Map<Integer, SentKeys> sentKeysBySlice = new HashMap<>();

    /**
     * Describes a search to its tasks, like a work order.
     *
     * @param search the id of the search
     * @param source builds the model to search
     * @param partitions the number of parts into which the states are divided by their hashes
     * @param slices the number of slices. Each slice owns a range of partitions
     */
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
        SliceWorker worker;
        synchronized (workers) {
            worker = workers.idle.pollLast();
        }
        return worker == null ? new SliceWorker(workers.model, order.partitions(), order.slices()) : worker;
    }

    /**
     * Takes a slice's record of sent states, for exclusive use until {@code release}. Returns an empty record if this
     * process has none, or if the record already includes this level, as when Spark runs a task a second time.
     *
     * @param level the depth that the breadth-first search has reached
     */
    static SentKeys takeSent(Order order, SliceWorker worker, int slice, int level) {
        Workers workers = forOrder(order);
        SentKeys sentKeys;
        synchronized (workers) {
            sentKeys = workers.sentKeysBySlice.remove(slice);
        }
        return sentKeys != null && sentKeys.isUsableAtLevel(level) ? sentKeys : worker.newSentKeys(slice);
    }

    /** Gives back the record from {@link #takeSent}. */
    static synchronized void release(Order order, SentKeys sentKeys) {
        Workers workers = current;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.sentKeysBySlice.put(sentKeys.slice(), sentKeys);
            }
        }
    }

    /** Gives back the worker from {@link #borrow}. */
    static synchronized void release(Order order, SliceWorker worker) {
        Workers workers = current;
        if (workers != null && workers.order.equals(order)) {
            synchronized (workers) {
                workers.idle.addLast(worker);
            }
        }
    }

    /** Frees this process's cache for a finished search. */
    static synchronized void forget(Order order) {
        if (current != null && current.order.search().equals(order.search())) {
            current = null;
        }
    }
}
