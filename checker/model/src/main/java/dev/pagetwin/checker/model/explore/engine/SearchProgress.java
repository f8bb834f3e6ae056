package dev.pagetwin.checker.model.explore.engine;

/**
 * A progress report from the exhaustive search.
 *
 * @param depth the level being expanded
 * @param queue the states of this level
 * @param distinct states reached
 * @param statesPerSecond the average rate of new states since the start
 * @param memory memory use in bytes
 * @param left the estimated number of remaining states, or -1 if unknown
 */
public record SearchProgress(int depth, long queue, long distinct, double statesPerSecond, long memory, long left) {}
