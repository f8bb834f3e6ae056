/**
 * Exhaustive breadth-first search of any {@link dev.pagetwin.checker.model.explore.engine.Model}, independent of memory
 * management. A level is the set of states first reached at one depth; the frontier is the level being expanded. A
 * state has a key, which identifies it, and a payload, its full encoding. Threads and Spark run the same slices.
 *
 * <p>The search is deterministic. States in a level are ordered by hash partition, then by arrival, and successors
 * arrive in the order of their parents. Counts and traces therefore do not depend on the number of threads or slices.
 */
package dev.pagetwin.checker.model.explore.engine;
