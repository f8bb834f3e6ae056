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
 * Breadth-first search of all reachable states of a {@link Model}, on the threads of this process.
 *
 * <p>The states are divided among the threads by their hashes; a thread's share is a {@link Slice}. Each level has two
 * phases, and all threads finish one before the next begins:
 *
 * <ol>
 *   <li>Expand: each thread computes the successors of its frontier, and sends them to the inboxes of their owners.
 *   <li>Accept: each thread reads its inbox, and makes the states that it has not visited its next frontier.
 * </ol>
 */
public final class Search {
    /**
     * The same number of partitions as on Spark, so that both engines report the same trace if several are shortest.
     */
    static final int PARTITIONS = 64;

    private static final long REPORT_INTERVAL_NANOS = 200_000_000;

    private final Options options;
    private final SearchCoordinator coordinator;
    private final List<SliceThread> threads = new ArrayList<>();

    /** The memory that all slices, parent links and messages take, in bytes. */
    private final AtomicLong bytes = new AtomicLong();

    private long lastReport = System.nanoTime();
    private volatile boolean violated;

    /** Why the search must end early, or null. */
    private volatile @Nullable String stopReason;

    /** @throws IllegalArgumentException if the model has too many actions, or fingerprints without payloads */
    public Search(Model model, Options options) {
        if (model.payloadWords() == 0 && model.keys() != Model.Keys.EXACT) {
            throw new IllegalArgumentException("a model with fingerprint keys must carry payloads");
        }
        if (model.actions().size() > Model.MAX_ACTIONS) {
            throw new IllegalArgumentException("more than " + Model.MAX_ACTIONS + " actions");
        }
        this.options = options;
        this.coordinator = new SearchCoordinator(model, options.observer());
        int slices = Math.min(options.workers(), PARTITIONS);
        for (int number = 0; number < slices; number++) {
            threads.add(new SliceThread(new SliceWorker(model, PARTITIONS, slices), number));
        }
    }

    /**
     * Runs until all states are visited, a property is violated, memory is full or the search is cancelled. Call it
     * once.
     */
    public SearchResult run() {
        try (WorkerPool pool = new WorkerPool(threads.size())) {
            // The initial states travel to their owners like successors.
            threads.get(0).work.initialMessages().forEach(this::send);
            acceptLevel(pool);
            while (coordinator.hasMore()) {
                expandLevel(pool);
                String reason = stopReason;
                if (reason != null && !violated) {
                    // The search ends early. A state that cannot make progress is still reported, if one was found.
                    return coordinator.firstStallOrElse(coordinator.incomplete(reason), this::origin);
                }
                acceptLevel(pool);
            }
            return coordinator.outcome(this::origin);
        } catch (OutOfMemoryError e) {
            // Free the states, so that there is memory to build the result.
            threads.clear();
            return coordinator.incomplete(outOfMemory());
        }
    }

    private void expandLevel(WorkerPool pool) {
        for (SliceThread thread : threads) {
            thread.outbox = thread.work.expand(thread.slice, coordinator.depth(), thread.sent);
        }
        pool.run(this::expand);
        if (violated) {
            // Some threads may have stopped at a limit before the violation was found. Let them finish, because the
            // shortest trace is chosen among the violations of the whole level.
            pool.run(this::expand);
        }
    }

    /** Expands the slice of one thread. Once a violation is found, the limits no longer stop it. */
    private void expand(int number) {
        SliceThread thread = threads.get(number);
        while ((violated || isWithinLimits()) && thread.outbox.hasNext()) {
            send(thread.outbox.next());
            if (thread.work.foundViolation()) {
                violated = true;
            }
            // Only thread 0 reports progress.
            if (number == 0 && isReportDue()) {
                lastReport = System.nanoTime();
                coordinator.reportProgress(bytes.get());
            }
        }
    }

    private boolean isReportDue() {
        return System.nanoTime() - lastReport > REPORT_INTERVAL_NANOS;
    }

    /** Checks for an interrupt and for the memory limit, and records either in {@link #stopReason}. */
    private boolean isWithinLimits() {
        if (options.stop().shouldStop()) {
            stopReason = "interrupted";
        } else if (bytes.get() > options.memory()) {
            stopReason = outOfMemory();
        }
        return stopReason == null;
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
        coordinator.addLevel(
                threads.stream().map(thread -> thread.slice.summary()).toList());
    }

    /** Looks up the parent link of a state, for the trace. */
    private ParentLookup.ParentLink origin(int level, long position) {
        SliceThread owner = threads.get(Slice.ownerOfPosition(position, threads.size(), PARTITIONS));
        return Slice.findParentLink(owner.linksByLevel.get(level), position, threads.size(), PARTITIONS);
    }

    /** The state of one thread. The other threads only add to its inbox. */
    private static final class SliceThread {
        private final SliceWorker work;
        private final SentKeys sent;
        private final Queue<ShuffleMessage> inbox =
                new PriorityBlockingQueue<>(PARTITIONS, Comparator.comparingLong(ShuffleMessage::address));

        /** The parent links of every level so far, since a slice holds only the links of its frontier. */
        private final List<byte[][]> linksByLevel = new ArrayList<>();

        /** The messages still to be sent. Advancing this iterator does the expansion. */
        private Iterator<ShuffleMessage> outbox = Collections.emptyIterator();

        private Slice slice;

        /** The memory taken by the links of the levels before the current slice. */
        private long olderLinkBytes;

        SliceThread(SliceWorker work, int number) {
            this.work = work;
            this.sent = work.newSentKeys(number);
            this.slice = work.emptySlice(number);
        }

        /** Builds the next slice from the messages in the inbox. */
        void accept() {
            for (byte[] links : slice.links()) {
                olderLinkBytes += links.length;
            }
            // Removing each message frees it while the next frontier grows.
            Iterator<ShuffleMessage> drainInbox =
                    Stream.generate(inbox::remove).limit(inbox.size()).iterator();
            slice = work.accept(slice, drainInbox);
            linksByLevel.add(slice.links());
        }
    }
}
