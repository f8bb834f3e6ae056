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
 * Lends the tasks of one process their {@link SliceWorker}s, whose creation costs more than many tasks, and each
 * slice's {@link SentKeys}, which spare it sending a state twice. Only the latest search is cached.
 */
final class TaskCache {
    private static @Nullable TaskCache current;

    private final SearchDescription search;
    private final Model model;
    private final Deque<SliceWorker> idleWorkers = new ArrayDeque<>();
    private final Map<Integer, SentKeys> sentKeysBySlice = new HashMap<>();

    private TaskCache(SearchDescription search) {
        this.search = search;
        this.model = search.source().model();
    }

    /** Drops a cache for another search, or for another number of slices. */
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
     * For exclusive use until {@link #releaseSentKeys}. Empty if this process has no record, or one that already
     * includes this level, as when Spark repeats a task.
     */
    static SentKeys borrowSentKeys(SearchDescription search, SliceWorker worker, int slice, int level) {
        TaskCache cache = forSearch(search);
        SentKeys sentKeys;
        synchronized (cache) {
            sentKeys = cache.sentKeysBySlice.remove(slice);
        }
        return sentKeys != null && sentKeys.isUsableAtLevel(level) ? sentKeys : worker.newSentKeys(slice);
    }

    static synchronized void releaseSentKeys(SearchDescription search, SentKeys sentKeys) {
        TaskCache cache = current;
        if (cache != null && cache.search.equals(search)) {
            synchronized (cache) {
                cache.sentKeysBySlice.put(sentKeys.sliceNumber(), sentKeys);
            }
        }
    }

    static synchronized void releaseWorker(SearchDescription search, SliceWorker worker) {
        TaskCache cache = current;
        if (cache != null && cache.search.equals(search)) {
            synchronized (cache) {
                cache.idleWorkers.addLast(worker);
            }
        }
    }

    static synchronized void forget(SearchDescription search) {
        if (current != null && current.search.id().equals(search.id())) {
            current = null;
        }
    }
}
