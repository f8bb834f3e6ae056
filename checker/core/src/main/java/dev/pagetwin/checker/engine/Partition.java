package dev.pagetwin.checker.engine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * One hash partition of the state space: its visited keys, its frontier and the candidates for the next frontier.
 *
 * <p>In memory, the table holds every visited key and every candidate is new. After {@link #goToDisk}, visited keys
 * live in sorted runs on disk and the table is only a lossy filter, so {@link #finishLevel} must remove visited and
 * duplicate candidates. Both modes keep the first arrival of each new key, in arrival order.
 */
final class Partition {
    private final int id;
    private final Settings settings;
    private final ByteBudget budget;
    private final int width;
    private final int payloadWords;
    private final KeyTable table;
    private final int[] newKeys = new int[KeyTable.BATCH];
    private final long[] fresh;
    private final List<KeyRun> runs = new ArrayList<>();
    private Spool frontier;
    private Spool candidateKeys;
    private Spool candidates;
    private Links links = new Links();
    private SpillFile spill;
    private SpillFile frontierSpill;
    private long linkBytes;
    private boolean onDisk;
    private boolean tracking;
    private long[] pending = {};
    private int pendingUsed;
    private int batch;
    private int entry = -1;

    /** Settings shared by all partitions. */
    record Settings(
            int width, int payloadWords, int actions, int segmentWords, long diskTableBytes, long diskQueueBytes) {
        private Spool keySpool(ByteBudget budget) {
            return new Spool(width, segmentWords, budget);
        }

        private Spool payloadSpool(ByteBudget budget) {
            return new Spool(payloadWords == 0 ? width : payloadWords, segmentWords, budget);
        }
    }

    Partition(int id, Settings settings, ByteBudget budget, SpillFile spill) {
        this.id = id;
        this.settings = settings;
        this.budget = budget;
        this.spill = spill;
        this.frontierSpill = spill;
        this.width = settings.width();
        this.payloadWords = settings.payloadWords();
        this.table = new KeyTable(width);
        this.fresh = new long[settings.actions()];
        this.frontier = settings.payloadSpool(budget);
        this.candidateKeys = settings.keySpool(budget);
        this.candidates = payloadWords == 0 ? candidateKeys : settings.payloadSpool(budget);
        budget.add(table.bytes());
    }

    int id() {
        return id;
    }

    /** The number of candidates. In disk mode, some may already be visited. */
    long candidates() {
        return candidateKeys.records();
    }

    Spool frontier() {
        return frontier;
    }

    List<KeyRun> runs() {
        return runs;
    }

    long[] fresh() {
        return fresh;
    }

    /** Starts tracking unsaved keys for the next checkpoint. */
    void track() {
        tracking = true;
    }

    /** Sets the spill file for the next level's candidates. */
    void spillTo(SpillFile next) {
        frontierSpill = spill;
        spill = next;
    }

    /** The words of a segment of the frontier. */
    long[] words(Spool.Segment segment, Spool.Window window) throws IOException {
        return window.words(segment, frontierSpill);
    }

    /**
     * Consumes successors, resuming where the last call stopped.
     *
     * @return false if memory ran out; call again after {@link #goToDisk}
     */
    boolean accept(List<Successors> arrived) throws IOException {
        for (; batch < arrived.size(); batch++, entry = -1) {
            Successors from = arrived.get(batch);
            int end = from.end(id);
            for (entry = Math.max(entry, from.start(id)); entry < end; ) {
                int until = Math.min(entry + KeyTable.BATCH, end);
                if (!makeRoom(until - entry)) {
                    return false;
                }
                int n = table.insert(from.keys(), entry, until, newKeys);
                for (int i = 0; i < n; i++) {
                    take(from, newKeys[i]);
                }
                entry = until;
            }
        }
        batch = 0;
        budget.add(links.capacity() - linkBytes);
        linkBytes = links.capacity();
        return true;
    }

    private void take(Successors from, int i) {
        long[] keys = from.keys();
        if (width == 1) {
            candidateKeys.add(keys[i]);
        } else {
            candidateKeys.addFrom(keys, 2 * i);
        }
        if (payloadWords != 0) {
            candidates.addFrom(from.payload(), from.offsets()[i]);
        }
        int action = from.action(i);
        links.add(from.parent(i), from.ordinal(i), action);
        fresh[action]++;
    }

    private boolean makeRoom(int more) throws IOException {
        if (onDisk) {
            spillQueue();
            if (!table.hasRoom(more) && !growTo(settings.diskTableBytes())) {
                table.clear(table.bytes());
            }
            return true;
        }
        return !budget.isOver() && (table.hasRoom(more) || growTo(Long.MAX_VALUE));
    }

    private boolean growTo(long mostBytes) {
        long bytes = table.bytes();
        long grown = table.grownBytes();
        if (grown > mostBytes || !budget.take(grown - bytes)) {
            return false;
        }
        table.grow();
        return true;
    }

    private void spillQueue() throws IOException {
        if (candidateKeys.held() + candidates.held() > settings.diskQueueBytes()) {
            candidateKeys.spill(spill);
            candidates.spill(spill);
        }
    }

    /** The visited keys not yet on disk, sorted. Excludes candidates. */
    long[] unsaved() throws IOException {
        long[] keys;
        if (tracking) {
            keys = Arrays.copyOf(pending, pendingUsed);
            SortedKeys.sort(keys, keys.length / width, width);
        } else {
            long[] all = table.keys();
            SortedKeys.sort(all, table.size(), width);
            long[] found = allKeys(candidateKeys);
            SortedKeys.sort(found, found.length / width, width);
            keys = SortedKeys.minus(all, found, width);
        }
        return keys;
    }

    /** Marks all visited keys as saved. */
    void saved() {
        tracking = true;
        budget.add(-8L * pending.length);
        pending = new long[0];
        pendingUsed = 0;
    }

    private void pend(long[] more) {
        if (pendingUsed + more.length > pending.length) {
            int size = Math.max(pendingUsed + more.length, pending.length + (pending.length >> 1));
            budget.add(8L * (size - pending.length));
            pending = Arrays.copyOf(pending, size);
        }
        System.arraycopy(more, 0, pending, pendingUsed, more.length);
        pendingUsed += more.length;
    }

    private long[] allKeys(Spool spool) throws IOException {
        long[] all = new long[(int) spool.records() * width];
        Spool.Window window = new Spool.Window();
        int n = 0;
        for (Spool.Segment s : spool.segments()) {
            System.arraycopy(window.words(s, spill), 0, all, n, s.used());
            n += s.used();
        }
        return all;
    }

    /** Switches to disk mode. The sorted runs must hold all visited keys. */
    void goToDisk() throws IOException {
        onDisk = true;
        long before = table.bytes();
        table.clear(settings.diskTableBytes());
        budget.add(table.bytes() - before);
        spillQueue();
    }

    /** Puts visited keys into the table; false if memory does not hold them. */
    boolean restore(long[] keys) {
        int n = keys.length / width;
        for (int at = 0; at < n; at += KeyTable.BATCH) {
            int until = Math.min(at + KeyTable.BATCH, n);
            while (!table.hasRoom(until - at)) {
                if (!growTo(Long.MAX_VALUE)) {
                    return false;
                }
            }
            table.insert(keys, at, until, newKeys);
        }
        return true;
    }

    /** Promotes the candidates to the frontier; returns their parent links. */
    Links finishLevel() throws IOException {
        if (onDisk) {
            dropOld();
        } else if (tracking) {
            pend(allKeys(candidateKeys));
        }
        frontier.drop();
        frontier = candidates;
        if (payloadWords != 0) {
            candidateKeys.drop();
        }
        candidateKeys = settings.keySpool(budget);
        candidates = payloadWords == 0 ? candidateKeys : settings.payloadSpool(budget);
        Links finished = links.length() == 0 ? Links.NONE : links;
        finished.trim();
        budget.add(finished.capacity() - linkBytes);
        links = new Links();
        linkBytes = 0;
        return finished;
    }

    /** Removes duplicate candidates and those whose key is already on disk. */
    private void dropOld() throws IOException {
        long[] keys = allKeys(candidateKeys);
        long[] sorted = keys.clone();
        int n = keys.length / width;
        SortedKeys.sort(sorted, n, width);
        BitSet gone = new BitSet(n);
        for (KeyRun run : runs) {
            run.mark(sorted, n, gone);
        }
        BitSet kept = new BitSet(n);
        for (int i = 0; i < n; i++) {
            int at = SortedKeys.floor(sorted, 0, n, keys, i, width);
            if (!gone.get(at)) {
                gone.set(at);
                kept.set(i);
            }
        }
        pend(kept.cardinality() == n ? keys : keep(kept, keys));
    }

    private long[] keep(BitSet kept, long[] keys) throws IOException {
        Spool oldKeys = candidateKeys;
        Spool old = candidates;
        candidateKeys = settings.keySpool(budget);
        candidates = payloadWords == 0 ? candidateKeys : settings.payloadSpool(budget);
        long[] rest = new long[kept.cardinality() * width];
        int n = 0;
        for (int i = kept.nextSetBit(0); i >= 0; i = kept.nextSetBit(i + 1)) {
            System.arraycopy(keys, i * width, rest, n, width);
            n += width;
        }
        keepLinks(kept);
        int number = 0;
        Spool.Window window = new Spool.Window();
        for (Spool.Segment s : old.segments()) {
            long[] words = window.words(s, spill);
            for (int i = 0, at = 0; i < s.records(); i++, at = old.after(words, at)) {
                if (kept.get(number++)) {
                    candidates.addFrom(words, at);
                }
            }
            spillQueue();
        }
        oldKeys.drop();
        if (payloadWords != 0) {
            old.drop();
        }
        return rest;
    }

    private void keepLinks(BitSet kept) {
        Links.Reader all = links.reader();
        links = new Links();
        Arrays.fill(fresh, 0);
        for (int i = 0; all.next(); i++) {
            if (kept.get(i)) {
                links.add(all.parent(), all.ordinal(), all.action());
                fresh[all.action()]++;
            }
        }
    }

    /** Puts a state of a saved frontier back. */
    void restoreFrontier(long[] words) throws IOException {
        frontier.addFrom(words, 0);
        if (onDisk && frontier.held() > settings.diskQueueBytes()) {
            frontier.spill(spill);
        }
    }
}
