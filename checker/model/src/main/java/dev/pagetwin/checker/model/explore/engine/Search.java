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
 * Breadth-first search of a {@link Model} on threads, each of which owns a range of hashes. Each level has two phases,
 * with a barrier after each: the threads send their successors to the owners, and then read their inboxes.
 */
public final class Search {
    /** Affects which of several shortest traces is reported. Spark uses the same number by default, to match. */
    static final int PARTITIONS = 64;

    private static final long REPORT_INTERVAL_NANOS = 200_000_000;

    private final Options options;

    private final SearchCoordinator coordinator;

    private final List<SliceThread> threads = new ArrayList<>();

    private final AtomicLong bytesInUse = new AtomicLong();

    private long lastReportNanos = System.nanoTime();

    private volatile boolean foundViolation;

    /** An interrupt or the memory limit, or null. */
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

    /** Call it once. */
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

    /** After a violation the threads finish the level, because the trace is chosen among all its violations. */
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

    /** After a violation, neither an interrupt nor the memory limit counts. */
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

    private ParentLookup.ParentLink parentLinkOf(int level, long position) {
        SliceThread owner = threads.get(Slice.ownerOfPosition(position, threads.size(), PARTITIONS));
        return Slice.findParentLink(owner.linksByLevel.get(level), position, threads.size(), PARTITIONS);
    }

    /** The other threads only add to the inbox. */
    private static final class SliceThread {
        /** The algorithm of both phases, which Spark runs too. */
        private final SliceWorker worker;

        private final SentKeys sent;

        /** Sorted by address, so that the result does not depend on the timing of the threads. */
        private final Queue<ShuffleMessage> inbox =
                new PriorityBlockingQueue<>(PARTITIONS, Comparator.comparingLong(ShuffleMessage::address));

        /** Indexed by level and partition. A slice itself keeps only the links of its frontier. */
        private final List<byte[][]> linksByLevel = new ArrayList<>();

        /** Computes the successors on demand. */
        private Iterator<ShuffleMessage> outbox = Collections.emptyIterator();

        private Slice slice;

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

        void accept() {
            for (byte[] links : slice.links()) {
                olderLinkBytes += links.length;
            }
            slice = worker.buildNextSlice(slice, drainInbox());
            linksByLevel.add(slice.links());
        }

        /** Removes each message, so that its memory is freed as soon as it is read. */
        private Iterator<ShuffleMessage> drainInbox() {
            int messageCount = inbox.size();
            return Stream.generate(inbox::remove).limit(messageCount).iterator();
        }
    }
}
