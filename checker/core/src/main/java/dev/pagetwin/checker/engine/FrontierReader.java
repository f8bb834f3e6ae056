package dev.pagetwin.checker.engine;

import java.io.IOException;

/** Reads and validates the states of a saved frontier, which is untrusted input. */
final class FrontierReader {
    /** Maximum state size in words (8 MB). Real states take a few kilobytes at most. */
    static final int MAX = 1 << 20;

    private final Expander expander;
    private final int words;
    private long[] record;

    FrontierReader(Model model) {
        this.expander = model.expander();
        this.words = model.payloadWords() == 0 ? model.keys().words() : model.payloadWords();
        this.record = new long[Math.max(1, words)];
    }

    /** The next state in queue format: prefixed with its length, if that varies. */
    long[] next(WordReader in) throws IOException {
        if (words != Model.VARIABLE) {
            in.get(record, words);
            check(0, words);
            return record;
        }
        long length = in.get();
        if (length < 0 || length > MAX) {
            throw new CheckpointException("the frontier has a state of " + length + " words, at most " + MAX);
        }
        int n = (int) length;
        record = record.length > n ? record : new long[n + 1];
        record[0] = n;
        for (int i = 1; i <= n; i++) {
            record[i] = in.get();
        }
        check(1, n);
        return record;
    }

    private void check(int from, int length) throws CheckpointException {
        if (!expander.reads(record, from, length)) {
            throw new CheckpointException("the frontier has an invalid state");
        }
    }
}
