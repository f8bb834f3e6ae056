package dev.pagetwin.checker.model.explore.engine;

/**
 * {@code queue} is the states of the level, the rate is the average since the start, and {@code memory} is in bytes.
 * {@code left} estimates the remaining states, or is -1.
 */
public record SearchProgress(int depth, long queue, long distinct, double statesPerSecond, long memory, long left) {}
