package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/** Encodes the statistics and violations from expanding one slice as 64-bit words. */
final class SliceReport {
    private static final int HEAD = 5;

    private SliceReport() {}

    static long[] of(Tally tally, Violations violations) {
        int actions = tally.enabled.length;
        long[] words = new long[HEAD + 2 * actions + tally.counters.length];
        words[0] = tally.transitions;
        words[1] = violations.state();
        words[2] = violations.step();
        words[3] = violations.ordinal();
        words[4] = violations.stalled();
        System.arraycopy(tally.enabled, 0, words, HEAD, actions);
        System.arraycopy(tally.taken, 0, words, HEAD + actions, actions);
        System.arraycopy(tally.counters, 0, words, HEAD + 2 * actions, tally.counters.length);
        return words;
    }

    /** Merges the report at offset {@code from}. The report is empty if nothing was expanded. */
    static void add(long[] words, int from, Tally tally, Violations violations) {
        if (from == words.length) {
            return;
        }
        int actions = tally.enabled.length;
        tally.transitions += words[from];
        if (Violations.isSome(words[from + 1])) {
            violations.badState(words[from + 1]);
        }
        if (Violations.isSome(words[from + 2])) {
            violations.badStep(words[from + 2], (int) words[from + 3]);
        }
        violations.stalledState(words[from + 4]);
        int at = from + HEAD;
        Totals.add(tally.enabled, Arrays.copyOfRange(words, at, at + actions));
        Totals.add(tally.taken, Arrays.copyOfRange(words, at + actions, at + 2 * actions));
        Totals.add(tally.counters, Arrays.copyOfRange(words, at + 2 * actions, words.length));
    }
}
