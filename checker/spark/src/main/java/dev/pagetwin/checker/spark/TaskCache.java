package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.SentKeys;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A cache, in each Spark process, of the objects that the tasks of one search can reuse. The search divides a model's
 * states into <em>slices</em>, and each task works on one slice. The cache holds two kinds of object:
 *
 * <ul>
 *   <li>A {@link SliceWorker} (a <em>worker</em>) computes the successors of states. Creating a worker and its model
 *       costs more than running many tasks, so a task borrows an idle worker and releases it afterwards.
 *   <li>{@link SentKeys} records the states that a slice has already sent to other slices, so that it need not send
 *       them again. A task borrows the record of its slice, and releases it afterwards.
 * </ul>
 *
 * <p>Only the latest search is cached. Anything that is released for another search is dropped.
 */
final class TaskCache {
    /** The cache of the latest search, or null if there is none. */
    private static @Nullable TaskCache current;

    private final SearchDescription search;
    private final Model model;
    private final Deque<SliceWorker> idleWorkers = new ArrayDeque<>();
    private final Map<Integer, SentKeys> sentKeysBySlice = new HashMap<>();

    private TaskCache(SearchDescription search) {
        this.search = search;
        this.model = search.source().model();
    }

    /** The cache for this search. A cache for another search, or for another number of slices, is dropped. */
    private static synchronized TaskCache forSearch(SearchDescription search) {
        TaskCache cache = current;
        if (cache == null || !cache.search.equals(search)) {
            cache = new TaskCache(search);
            current = cache;
        }
        return cache;
    }

    /** Borrows a worker for exclusive use until {@link #releaseWorker}. */
    static SliceWorker borrowWorker(SearchDescription search) {
        TaskCache cache = forSearch(search);
        SliceWorker worker;
        synchronized (cache) {
            worker = cache.idleWorkers.pollLast();
        }
        return worker == null ? new SliceWorker(cache.model, search.partitions(), search.slices()) : worker;
    }

    /**
     * Borrows a slice's record of sent states, for exclusive use until {@link #releaseSentKeys}. Returns an empty
     * record if this process has none, or if the record already includes this level, as when Spark repeats a task.
     *
     * @param level the depth that the breadth-first search has reached
     */
    static SentKeys borrowSentKeys(SearchDescription search, SliceWorker worker, int slice, int level) {
        TaskCache cache = forSearch(search);
        SentKeys sentKeys;
        synchronized (cache) {
            sentKeys = cache.sentKeysBySlice.remove(slice);
        }
        return sentKeys != null && sentKeys.isUsableAtLevel(level) ? sentKeys : worker.newSentKeys(slice);
    }

    /** Gives back the record from {@link #borrowSentKeys}. */
    static synchronized void releaseSentKeys(SearchDescription search, SentKeys sentKeys) {
        TaskCache cache = current;
        if (cache != null && cache.search.equals(search)) {
            synchronized (cache) {
                cache.sentKeysBySlice.put(sentKeys.sliceNumber(), sentKeys);
            }
        }
    }

    /** Gives back the worker from {@link #borrowWorker}. */
    static synchronized void releaseWorker(SearchDescription search, SliceWorker worker) {
        TaskCache cache = current;
        if (cache != null && cache.search.equals(search)) {
            synchronized (cache) {
                cache.idleWorkers.addLast(worker);
            }
        }
    }

    /** Frees this process's cache for a finished search. */
    static synchronized void forget(SearchDescription search) {
        if (current != null && current.search.id().equals(search.id())) {
            current = null;
        }
    }
}
