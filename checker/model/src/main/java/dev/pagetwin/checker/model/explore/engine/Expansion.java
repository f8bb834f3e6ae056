package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** Per-thread worker: expands frontier chunks, gathers statistics and sorts the successors by partition. */
final class Expansion implements Sink {
    private static final int RECENT = 1 << 13;

    private final Expander expander;
    private final Violations violations;
    private final Tally tally;
    private final int width;
    private final int payloadWords;
    private final int partitionBits;
    private final int[] histogram;
    private final long[] recent;
    private final long[] seenIn;
    private long[] keys;
    private long[] origins;
    private int[] offsets;
    private int count;
    private Successors out;
    private long first;
    private int parent;
    private int ordinal;
    private long stamp;

    Expansion(Model model, int partitionBits, Violations violations) {
        this.expander = model.expander();
        this.violations = violations;
        this.width = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.partitionBits = partitionBits;
        this.histogram = new int[1 << partitionBits];
        this.recent = new long[RECENT * width];
        this.tally = new Tally(model.actions().size(), model.counters().size());
        this.seenIn = new long[model.actions().size()];
        this.keys = new long[width << 10];
        this.origins = new long[1 << 10];
        this.offsets = new int[payloadWords == 0 ? 0 : 1 << 10];
        this.out = new Successors(width, payloadWords != 0);
    }

    Tally tally() {
        return tally;
    }

    /** Puts the initial states into the batch, and counts nothing. */
    void initial(Successors batch) {
        begin(batch, 0);
        expander.initial(this);
        finish();
        tally.clear();
    }

    /** Puts the successors of {@code states} states, starting at {@code position}, into the batch. */
    void expand(Successors batch, long position, int states, long[] words) {
        begin(batch, position);
        int at = 0;
        for (int i = 0; i < states; i++) {
            int length = payloadWords > 0 ? payloadWords : 1;
            if (payloadWords == Model.VARIABLE) {
                length = (int) words[at++];
            }
            if (!expand(i, words, at, length)) {
                break;
            }
            at += length;
        }
        finish();
    }

    private boolean expand(int state, long[] words, int at, int length) {
        expander.load(words, at, length);
        if (expander.violation() != null) {
            violations.badState(first + state);
            return false;
        }
        parent = state;
        ordinal = 0;
        stamp++;
        expander.expand(this);
        if (ordinal > Successors.MAX_ORDINALS) {
            throw new IllegalStateException("a state has more than " + Successors.MAX_ORDINALS + " successors");
        }
        tally.transitions += ordinal;
        return true;
    }

    private void begin(Successors batch, long firstParent) {
        out = batch;
        out.begin(firstParent);
        first = firstParent;
        parent = 0;
        ordinal = 0;
        count = 0;
        Arrays.fill(histogram, 0);
        Arrays.fill(recent, 0);
    }

    private void finish() {
        out.fill(keys, origins, offsets, count, histogram, partitionBits);
    }

    @Override
    public void next(int action, long key) {
        int nth = ordinal++;
        cover(action);
        long hash = Hash.of(key);
        // A duplicate within a chunk is safe to drop: the earlier copy arrives first. Zero marks an empty slot, so a
        // zero key is never dropped.
        int slot = (int) hash & RECENT - 1;
        if (recent[slot] == key && key != 0) {
            return;
        }
        recent[slot] = key;
        int n = count;
        if (n == origins.length) {
            grow();
        }
        keys[n] = key;
        origins[n] = Successors.origin(parent, nth, action);
        histogram[Hash.partition(hash, partitionBits)]++;
        count = n + 1;
    }

    /** @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs */
    @Override
    public void next(int action, long hi, long lo, long[] words, int from, int length) {
        if (payloadWords >= 0 && length != payloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + payloadWords);
        }
        int nth = ordinal++;
        cover(action);
        long hash = width == 1 ? Hash.of(lo) : Hash.of(hi, lo);
        if (isRecent((int) hash & RECENT - 1, hi, lo)) {
            return;
        }
        int n = count;
        if (n == origins.length) {
            grow();
        }
        if (width == 2) {
            keys[2 * n] = hi;
            keys[2 * n + 1] = lo;
        } else {
            keys[n] = lo;
        }
        origins[n] = Successors.origin(parent, nth, action);
        if (payloadWords != 0) {
            offsets[n] = out.carry(words, from, length, payloadWords == Model.VARIABLE);
        }
        histogram[Hash.partition(hash, partitionBits)]++;
        count = n + 1;
    }

    private boolean isRecent(int slot, long hi, long lo) {
        if (width == 1) {
            boolean same = recent[slot] == lo && lo != 0;
            recent[slot] = lo;
            return same;
        }
        boolean same = recent[2 * slot] == hi && recent[2 * slot + 1] == lo && (hi | lo) != 0;
        recent[2 * slot] = hi;
        recent[2 * slot + 1] = lo;
        return same;
    }

    private void cover(int action) {
        tally.taken[action]++;
        if (seenIn[action] != stamp) {
            seenIn[action] = stamp;
            tally.enabled[action]++;
        }
    }

    private void grow() {
        int size = origins.length + (origins.length >> 1);
        keys = Arrays.copyOf(keys, size * width);
        origins = Arrays.copyOf(origins, size);
        if (offsets.length > 0) {
            offsets = Arrays.copyOf(offsets, size);
        }
    }

    @Override
    public void stays(int action) {
        ordinal++;
        cover(action);
    }

    @Override
    public void broken(int action, String property) {
        violations.badStep(first + parent, ordinal++);
        cover(action);
    }

    @Override
    public void stalls(String reason) {
        violations.stalledState(first + parent);
    }

    @Override
    public void count(int counter) {
        tally.counters[counter]++;
    }
}
