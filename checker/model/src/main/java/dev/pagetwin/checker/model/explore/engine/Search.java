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
 * <p>Each thread owns the states whose hashes lie in a certain range, and keeps them in a {@link Slice}. Its
 * <em>frontier</em> is the states whose successors are computed next. Each level of the search has two phases, and all
 * threads finish one phase before the next begins:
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
     * The number of hash ranges that are shared out among the threads. It affects which trace is reported if several
     * are shortest. Apache Spark uses the same number unless it is given more shards, so that both report the same
     * trace.
     */
    static final int PARTITIONS = 64;

    private static final long REPORT_INTERVAL_NANOS = 200_000_000;

    private final Options options;

    /** Adds up the statistics of the threads, decides when the search ends, and builds the result. */
    private final SearchCoordinator coordinator;

    private final List<SliceThread> threads = new ArrayList<>();

    /** The memory that all slices, parent links and messages take. */
    private final AtomicLong bytesInUse = new AtomicLong();

    private long lastReportNanos = System.nanoTime();

    /** Whether some thread has found a state or step that violates a property. */
    private volatile boolean foundViolation;

    /** Why the search should end early: an interrupt or the memory limit. Null if neither has happened. */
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
     * Runs until all states are visited, a state or step violates a property, the limit on memory or states is reached,
     * or the search is cancelled. Call it once.
     */
    public SearchResult run() {
        try (WorkerPool pool = new WorkerPool(threads.size())) {
            // The initial states travel to their owners like successors.
            threads.get(0).worker.initialMessages().forEach(this::send);
            acceptLevel(pool);
            while (coordinator.shouldContinue()) {
                expandLevel(pool);
                String reason = reasonToGiveUp();
                if (reason != null) {
                    return resultOfGivingUp(reason);
                }
                acceptLevel(pool);
            }
            return coordinator.buildResult(this::parentLinkOf);
        } catch (OutOfMemoryError _) {
            // Free the states, so that there is memory to build the result.
            threads.clear();
            return coordinator.incomplete(outOfMemory());
        }
    }

    /**
     * Why the threads must leave the current level unfinished, or null if they go on. Once a violation is found, they
     * always finish the level, because the reported trace is chosen among all its violations.
     */
    private @Nullable String reasonToGiveUp() {
        String reason = stopReason;
        return foundViolation ? null : reason;
    }

    /** The result is "incomplete", unless an earlier level has a state that cannot make progress, as in a deadlock. */
    private SearchResult resultOfGivingUp(String reason) {
        return coordinator.firstStallOrElse(coordinator.incomplete(reason), this::parentLinkOf);
    }

    private void expandLevel(WorkerPool pool) {
        for (SliceThread thread : threads) {
            thread.beginExpansion(coordinator.levelToExpand());
        }
        pool.run(this::sendRemainingSuccessors);
        if (foundViolation) {
            // Thread 1 may have given up just before thread 2 found the violation. Let it finish the level after all.
            pool.run(this::sendRemainingSuccessors);
        }
    }

    /** Computes and sends the successors that a thread has not sent yet, until it is done or must give up. */
    private void sendRemainingSuccessors(int threadNumber) {
        SliceThread thread = threads.get(threadNumber);
        while (!checkWhetherToGiveUp() && thread.outbox.hasNext()) {
            send(thread.outbox.next());
            if (thread.worker.foundViolation()) {
                foundViolation = true;
            }
            if (threadNumber == 0) {
                reportProgressIfDue();
            }
        }
    }

    private void reportProgressIfDue() {
        if (System.nanoTime() - lastReportNanos > REPORT_INTERVAL_NANOS) {
            lastReportNanos = System.nanoTime();
            coordinator.reportProgress(bytesInUse.get());
        }
    }

    /**
     * Looks for an interrupt and at the memory limit, and sets {@link #stopReason}. After a violation, neither counts.
     */
    private boolean checkWhetherToGiveUp() {
        if (foundViolation) {
            return false;
        }
        if (options.stop().shouldStop()) {
            stopReason = "interrupted";
        } else if (bytesInUse.get() > options.memory()) {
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
        bytesInUse.addAndGet((long) Long.BYTES * message.words().length);
        int owner = ShuffleMessage.slice(message.address());
        threads.get(owner).inbox.add(message);
    }

    private void acceptLevel(WorkerPool pool) {
        pool.run(number -> threads.get(number).accept());
        bytesInUse.set(threads.stream().mapToLong(SliceThread::bytesInUse).sum());
        coordinator.addLevel(
                threads.stream().map(thread -> thread.slice.summary()).toList());
    }

    /** Looks up the parent link of the state that has this {@link StatePosition} in this level. */
    private ParentLookup.ParentLink parentLinkOf(int level, long position) {
        SliceThread owner = threads.get(Slice.ownerOfPosition(position, threads.size(), PARTITIONS));
        return Slice.findParentLink(owner.linksByLevel.get(level), position, threads.size(), PARTITIONS);
    }

    /** The data of one thread. The other threads only add to its inbox. */
    private static final class SliceThread {
        /** The algorithm of both phases, which Spark runs too. This class holds the data that it works on. */
        private final SliceWorker worker;

        /** A cache of the states that this thread has sent, which saves sending them again. */
        private final SentKeys sent;

        /**
         * The received messages. They are sorted by their address, that is, by the position of the states that they
         * were computed from. So the result does not depend on the timing of the threads.
         */
        private final Queue<ShuffleMessage> inbox =
                new PriorityBlockingQueue<>(PARTITIONS, Comparator.comparingLong(ShuffleMessage::address));

        /** The encoded parent links, by level and partition. A slice itself keeps only those of its frontier. */
        private final List<byte[][]> linksByLevel = new ArrayList<>();

        /** The messages still to be sent. This iterator computes the successors in them on demand. */
        private Iterator<ShuffleMessage> outbox = Collections.emptyIterator();

        /** This thread's visited states and frontier. Each level replaces the slice. */
        private Slice slice;

        /** The memory taken by the links of the levels before the current slice. */
        private long olderLinkBytes;

        SliceThread(SliceWorker worker, int number) {
            this.worker = worker;
            this.sent = worker.newSentKeys(number);
            this.slice = worker.emptySlice(number);
        }

        void beginExpansion(int level) {
            outbox = worker.expandLazily(slice, level, sent);
        }

        long bytesInUse() {
            return slice.bytes() + olderLinkBytes;
        }

        /** Builds the next slice from the messages in the inbox. */
        void accept() {
            for (byte[] links : slice.links()) {
                olderLinkBytes += links.length;
            }
            slice = worker.buildNextSlice(slice, drainInbox());
            linksByLevel.add(slice.links());
        }

        /** An iterator that removes each message from the inbox, so that its memory is freed as soon as it is read. */
        private Iterator<ShuffleMessage> drainInbox() {
            int messageCount = inbox.size();
            return Stream.generate(inbox::remove).limit(messageCount).iterator();
        }
    }
}
