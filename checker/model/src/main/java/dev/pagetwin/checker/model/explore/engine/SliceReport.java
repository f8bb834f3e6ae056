package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * Encodes the statistics and violations from expanding one {@link Slice} as an array of longs, so that they travel like
 * any other message. The array has a header, then for each action the states in which it was enabled, then for each
 * action the times it was taken, then the model's counters.
 */
final class SliceReport {
    // The fields of the header. States are given by their positions in the level.
    private static final int TRANSITIONS = 0;
    private static final int BAD_STATE = 1;
    private static final int BAD_STEP_PARENT = 2;
    private static final int BAD_STEP_ORDINAL = 3;
    private static final int STALLED_STATE = 4;
    private static final int HEADER_WORDS = 5;

    private SliceReport() {}

    static long[] encode(LevelCounts tally, FirstViolations violations) {
        int actions = tally.statesEnablingAction.length;
        long[] words = new long[HEADER_WORDS + 2 * actions + tally.counters.length];
        words[TRANSITIONS] = tally.transitions;
        words[BAD_STATE] = violations.badStatePosition();
        words[BAD_STEP_PARENT] = violations.badStepParentPosition();
        words[BAD_STEP_ORDINAL] = violations.badStepOrdinal();
        words[STALLED_STATE] = violations.stalledStatePosition();
        System.arraycopy(tally.statesEnablingAction, 0, words, HEADER_WORDS, actions);
        System.arraycopy(tally.transitionsByAction, 0, words, HEADER_WORDS + actions, actions);
        System.arraycopy(tally.counters, 0, words, HEADER_WORDS + 2 * actions, tally.counters.length);
        return words;
    }

    /** The slices that hold the initial states have an empty report. */
    static void decodeAndAdd(long[] words, int from, LevelCounts tally, FirstViolations violations) {
        if (from == words.length) {
            return;
        }
        int actions = tally.statesEnablingAction.length;
        tally.transitions += words[from + TRANSITIONS];
        if (words[from + BAD_STATE] != FirstViolations.NONE) {
            violations.recordBadState(words[from + BAD_STATE]);
        }
        if (words[from + BAD_STEP_PARENT] != FirstViolations.NONE) {
            violations.recordBadStep(words[from + BAD_STEP_PARENT], (int) words[from + BAD_STEP_ORDINAL]);
        }
        violations.recordStalledState(words[from + STALLED_STATE]);
        int enabledOffset = from + HEADER_WORDS;
        int takenOffset = enabledOffset + actions;
        int countersOffset = takenOffset + actions;
        SearchTotals.add(tally.statesEnablingAction, Arrays.copyOfRange(words, enabledOffset, takenOffset));
        SearchTotals.add(tally.transitionsByAction, Arrays.copyOfRange(words, takenOffset, countersOffset));
        SearchTotals.add(tally.counters, Arrays.copyOfRange(words, countersOffset, words.length));
    }
}
