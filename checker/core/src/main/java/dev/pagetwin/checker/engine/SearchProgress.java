package dev.pagetwin.checker.engine;

/**
 * A progress report from the exhaustive search.
 *
 * @param depth the level being expanded
 * @param queue unexpanded states of this level, plus those found for the next
 * @param distinct states reached; in disk mode, may include duplicates until the level ends
 * @param statesPerSecond the average rate of new states since the start
 * @param memory memory use in bytes
 * @param disk disk use in bytes
 * @param left the estimated number of remaining states, or -1 if unknown
 */
public record SearchProgress(
        int depth, long queue, long distinct, double statesPerSecond, long memory, long disk, long left) {}
