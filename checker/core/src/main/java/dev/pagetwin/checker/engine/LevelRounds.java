package dev.pagetwin.checker.engine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs one search level in rounds: workers expand frontier chunks in order, then partitions consume the successors. */
final class LevelRounds {
    private final StateSpace space;
    private final Exchange exchange;
    private final WorkerPool pool;
    private final Violations violations;
    private final List<Expansion> expansions = new ArrayList<>();
    private final List<Chunk> chunks = new ArrayList<>();
    private final AtomicInteger next = new AtomicInteger();

    private record Chunk(Partition partition, Spool.Segment segment) {}

    LevelRounds(
            Model model, StateSpace space, Exchange exchange, WorkerPool pool, Violations violations, Options options) {
        this.space = space;
        this.exchange = exchange;
        this.pool = pool;
        this.violations = violations;
        int partitionBits = Integer.numberOfTrailingZeros(options.partitions());
        for (int i = 0; i < pool.workers(); i++) {
            expansions.add(new Expansion(model, partitionBits, violations));
        }
    }

    /** Finds the initial states. */
    void initial() throws IOException {
        Successors initial = exchange.blank();
        expansions.get(0).initial(initial);
        exchange.send(initial);
        acceptAll();
        exchange.endRound();
    }

    /**
     * Expands the frontier. Stops at a violating state, without updating the totals.
     *
     * @throws StopException if the search is cancelled during the level
     */
    void level(Runnable afterRound) throws IOException {
        chunks.clear();
        next.set(0);
        for (Partition p : space.partitions()) {
            for (Spool.Segment s : p.frontier().segments()) {
                chunks.add(new Chunk(p, s));
            }
        }
        while (next.get() < chunks.size()) {
            pool.run(chunks.size() - next.get(), this::expand);
            if (violations.isStopped()) {
                return;
            }
            if (violations.isCut()) {
                throw new StopException();
            }
            acceptAll();
            exchange.endRound();
            afterRound.run();
        }
    }

    private void expand(int worker) throws IOException {
        Expansion expansion = expansions.get(worker);
        Spool.Window window = new Spool.Window();
        while (!violations.isStopped() && !exchange.isFull() && !violations.isCut()) {
            int i = next.getAndIncrement();
            if (i >= chunks.size()) {
                return;
            }
            Chunk chunk = chunks.get(i);
            long[] words = chunk.partition().words(chunk.segment(), window);
            Successors found = exchange.blank();
            expansion.expand(found, chunk.partition().id(), chunk.segment(), words);
            exchange.send(found);
        }
    }

    private void acceptAll() throws IOException {
        List<Partition> all = space.partitions();
        List<Successors> arrived = exchange.arrived();
        boolean[] done = new boolean[all.size()];
        while (!acceptAll(all, arrived, done)) {
            space.goToDisk();
        }
    }

    /** Returns false if a partition ran out of memory. */
    private boolean acceptAll(List<Partition> all, List<Successors> arrived, boolean[] done) throws IOException {
        AtomicInteger turn = new AtomicInteger();
        pool.run(pool.workers(), worker -> {
            for (int p = turn.getAndIncrement(); p < done.length; p = turn.getAndIncrement()) {
                done[p] = done[p] || all.get(p).accept(arrived);
            }
        });
        for (boolean one : done) {
            if (!one) {
                return false;
            }
        }
        return true;
    }

    /** Adds the statistics of a finished level to the totals. */
    void collect() {
        Totals totals = space.totals();
        for (Expansion expansion : expansions) {
            totals.add(expansion.tally());
            expansion.tally().clear();
        }
    }

    /** States of the level that are not expanded yet, and candidates for the next. */
    long queue() {
        long states = 0;
        for (int i = Math.min(next.get(), chunks.size()); i < chunks.size(); i++) {
            states += chunks.get(i).segment().records();
        }
        return states + candidates();
    }

    long candidates() {
        return space.partitions().stream().mapToLong(Partition::candidates).sum();
    }
}
