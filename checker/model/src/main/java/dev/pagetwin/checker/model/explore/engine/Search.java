package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Breadth-first search of all reachable states of a {@link Model}, in this process. Each thread owns one {@link Slice}.
 * For each level, all threads expand their slices into messages, and then accept the messages sent to them.
 */
public final class Search {
    /** The same number of partitions as on Spark, so that both choose the same one of several shortest traces. */
    static final int PARTITIONS = 64;

    private static final long REPORT_NANOS = 200_000_000;

    private final Options options;
    private final SlicedSearch totals;
    private final List<SliceThread> threads = new ArrayList<>();

    /** The bytes of all slices, parent links and messages. */
    private final AtomicLong bytes = new AtomicLong();

    private long lastReport = System.nanoTime();
    private volatile boolean violated;

    /** Why the search must end early, or null. */
    private volatile @Nullable String limit;

    /** @throws IllegalArgumentException if the model has too many actions, or fingerprints without payloads */
    public Search(Model model, Options options) {
        if (model.payloadWords() == 0 && model.keys() != Model.Keys.EXACT) {
            throw new IllegalArgumentException("a model with fingerprint keys must carry payloads");
        }
        if (model.actions().size() > Model.MAX_ACTIONS) {
            throw new IllegalArgumentException("more than " + Model.MAX_ACTIONS + " actions");
        }
        this.options = options;
        this.totals = new SlicedSearch(model, options.observer());
        int slices = Math.min(options.workers(), PARTITIONS);
        for (int number = 0; number < slices; number++) {
            threads.add(new SliceThread(new SliceWork(model, PARTITIONS, slices), number));
        }
    }

    /**
     * Runs until all states are visited, a property is violated, memory is full or the search is cancelled. Call it
     * once.
     */
    public SearchResult run() {
        try (WorkerPool pool = new WorkerPool(threads.size())) {
            threads.get(0).work.initial().forEach(this::send);
            acceptLevel(pool);
            while (totals.hasMore()) {
                expandLevel(pool);
                String reason = limit;
                if (reason != null && !violated) {
                    return totals.stallOr(totals.incomplete(reason), this::origin);
                }
                acceptLevel(pool);
            }
            return totals.outcome(this::origin);
        } catch (OutOfMemoryError e) {
            threads.clear();
            return totals.incomplete(outOfMemory());
        }
    }

    private void expandLevel(WorkerPool pool) {
        for (SliceThread thread : threads) {
            thread.outbox = thread.work.expand(thread.slice, totals.depth(), thread.sent);
        }
        pool.run(this::expand);
        if (violated) {
            // Threads may have stopped at a limit. Only the whole level shows that a trace is a shortest one.
            pool.run(this::expand);
        }
    }

    private void expand(int number) {
        SliceThread thread = threads.get(number);
        while ((violated || isWithinLimits()) && thread.outbox.hasNext()) {
            send(thread.outbox.next());
            if (thread.work.foundViolation()) {
                violated = true;
            }
            if (number == 0 && System.nanoTime() - lastReport > REPORT_NANOS) {
                lastReport = System.nanoTime();
                totals.report(bytes.get());
            }
        }
    }

    private boolean isWithinLimits() {
        if (options.stop().requested()) {
            limit = "interrupted";
        } else if (bytes.get() > options.memory()) {
            limit = outOfMemory();
        }
        return limit == null;
    }

    private static String outOfMemory() {
        long heapMib = Runtime.getRuntime().maxMemory() >> 20;
        return String.format(
                Locale.ROOT,
                "the states do not fit in a heap of %,d MiB: give more with PAGETWIN_JAVA_OPTS=-Xmx%dm, "
                        + "or use a Spark cluster with --engine spark",
                heapMib,
                2 * heapMib);
    }

    private void send(ShuffleMessage message) {
        bytes.addAndGet((long) Long.BYTES * message.words().length);
        threads.get(ShuffleMessage.slice(message.address())).inbox.add(message);
    }

    private void acceptLevel(WorkerPool pool) {
        pool.run(number -> threads.get(number).accept());
        bytes.set(threads.stream()
                .mapToLong(thread -> thread.slice.bytes() + thread.olderLinkBytes)
                .sum());
        totals.take(threads.stream().map(thread -> thread.slice.summary()).toList());
    }

    private Origins.Origin origin(int level, long position) {
        SliceThread owner = threads.get(Slice.holding(position, threads.size(), PARTITIONS));
        return Slice.origin(owner.linksByLevel.get(level), position, threads.size(), PARTITIONS);
    }

    /** The state of one thread. The other threads only add to its inbox. */
    private static final class SliceThread {
        private final SliceWork work;
        private final SentKeys sent;
        private final Queue<ShuffleMessage> inbox =
                new PriorityBlockingQueue<>(PARTITIONS, Comparator.comparingLong(ShuffleMessage::address));
        private final List<byte[][]> linksByLevel = new ArrayList<>();
        private Iterator<ShuffleMessage> outbox = Collections.emptyIterator();
        private Slice slice;
        private long olderLinkBytes;

        SliceThread(SliceWork work, int number) {
            this.work = work;
            this.sent = work.sent(number);
            this.slice = work.empty(number);
        }

        void accept() {
            for (byte[] links : slice.links()) {
                olderLinkBytes += links.length;
            }
            // Removing each message frees it while the next frontier grows.
            slice = work.accept(
                    slice, Stream.generate(inbox::remove).limit(inbox.size()).iterator());
            linksByLevel.add(slice.links());
        }
    }
}
