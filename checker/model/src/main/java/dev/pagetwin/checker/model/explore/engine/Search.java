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
 * <p>The states are divided by their hashes into <em>partitions</em>, and each thread owns some partitions. A
 * {@link Slice} holds a thread's states. Its <em>frontier</em> is the states whose successors are computed next. Each
 * level of the search has two phases, and all threads finish one phase before the next begins:
 *
 * <ol>
 *   <li>Expand: each thread computes the successors of its frontier, and sends them to the inboxes of their owners.
 *   <li>Accept: each thread reads its inbox. The states that it has not visited before become its next frontier.
 * </ol>
 *
 * <p>Each state gets a <em>parent link</em> to the state from which it was reached. If a property is violated, these
 * links give the trace: the steps from an initial state to the violation.
 */
public final class Search {
    /**
     * The number of partitions. It affects which trace is reported if several are shortest. The search can also run on
     * Apache Spark, which uses the same number, so that both report the same trace.
     */
    static final int PARTITIONS = 64;

    private static final long REPORT_INTERVAL_NANOS = 200_000_000;

    private final Options options;
    private final SearchCoordinator coordinator;
    private final List<SliceThread> threads = new ArrayList<>();

    /** The memory that all slices, parent links and messages take, in bytes. */
    private final AtomicLong bytes = new AtomicLong();

    /** The {@link System#nanoTime} of the last progress report. */
    private long lastReport = System.nanoTime();

    /** Whether some thread has found a state or step that violates a property. */
    private volatile boolean violated;

    /** Why the search must end early, or null. */
    private volatile @Nullable String stopReason;

    /**
     * @throws IllegalArgumentException if the model has too many actions, or if it provides only a hash (fingerprint)
     *     of each state, without the full encoding (payload)
     */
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
            threads.get(0).worker.initialMessages().forEach(this::send);
            acceptLevel(pool);
            while (coordinator.hasMore()) {
                expandLevel(pool);
                String reason = stopReason;
                if (reason != null && !violated) {
                    // The search ends early. If it has found a stall, such as a deadlock, it reports that instead.
                    return coordinator.firstStallOrElse(coordinator.incomplete(reason), this::parentLinkOf);
                }
                acceptLevel(pool);
            }
            return coordinator.outcome(this::parentLinkOf);
        } catch (OutOfMemoryError e) {
            // Free the states, so that there is memory to build the result.
            threads.clear();
            return coordinator.incomplete(outOfMemory());
        }
    }

    private void expandLevel(WorkerPool pool) {
        for (SliceThread thread : threads) {
            thread.outbox = thread.worker.expand(thread.slice, coordinator.depth(), thread.sent);
        }
        pool.run(this::expand);
        if (violated) {
            // Some threads may have stopped early, at an interrupt or the memory limit, before another thread found the
            // violation. Let them finish, because the reported trace is chosen among all violations of the level.
            pool.run(this::expand);
        }
    }

    /** Expands one slice. Stops early at an interrupt or the memory limit, unless a violation was found. */
    private void expand(int number) {
        SliceThread thread = threads.get(number);
        while ((violated || !checkForStop()) && thread.outbox.hasNext()) {
            send(thread.outbox.next());
            if (thread.worker.foundViolation()) {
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

    /** Checks for an interrupt and for the memory limit. Returns whether there is now a {@link #stopReason}. */
    private boolean checkForStop() {
        if (options.stop().shouldStop()) {
            stopReason = "interrupted";
        } else if (bytes.get() > options.memory()) {
            stopReason = outOfMemory();
        }
        return stopReason != null;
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

    /** Looks up the parent link of the state that has this {@link StatePosition} in this level. */
    private ParentLookup.ParentLink parentLinkOf(int level, long position) {
        SliceThread owner = threads.get(Slice.ownerOfPosition(position, threads.size(), PARTITIONS));
        return Slice.findParentLink(owner.linksByLevel.get(level), position, threads.size(), PARTITIONS);
    }

    /** The state of one thread. The other threads only add to its inbox. */
    private static final class SliceThread {
        private final SliceWorker worker;

        /** A cache of the states that this thread has sent, which saves sending them again. */
        private final SentKeys sent;

        /** The received messages. They must be read in the order of their addresses, whenever they have arrived. */
        private final Queue<ShuffleMessage> inbox =
                new PriorityBlockingQueue<>(PARTITIONS, Comparator.comparingLong(ShuffleMessage::address));

        /** The encoded parent links, by level and partition. A slice itself keeps only those of its frontier. */
        private final List<byte[][]> linksByLevel = new ArrayList<>();

        /** The messages still to be sent. Advancing this iterator does the expansion. */
        private Iterator<ShuffleMessage> outbox = Collections.emptyIterator();

        private Slice slice;

        /** The memory taken by the links of the levels before the current slice. */
        private long olderLinkBytes;

        SliceThread(SliceWorker worker, int number) {
            this.worker = worker;
            this.sent = worker.newSentKeys(number);
            this.slice = worker.emptySlice(number);
        }

        /** Builds the next slice from the messages in the inbox. */
        void accept() {
            for (byte[] links : slice.links()) {
                olderLinkBytes += links.length;
            }
            // The iterator removes each message from the inbox, so that its memory is freed as soon as it is read.
            Iterator<ShuffleMessage> drainInbox =
                    Stream.generate(inbox::remove).limit(inbox.size()).iterator();
            slice = worker.accept(slice, drainInbox);
            linksByLevel.add(slice.links());
        }
    }
}
