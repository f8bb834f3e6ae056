/**
 * Exhaustive breadth-first search of any {@link dev.pagetwin.checker.model.explore.engine.Model}. The engine knows
 * nothing about memory management. Threads and Spark run the same code. Its terms:
 *
 * <ul>
 *   <li>A <em>level</em> is the set of states first reached at one depth. The <em>frontier</em> is the level being
 *       expanded.
 *   <li>A state has a <em>key</em> of one or two 64-bit words, which identifies it, and a <em>payload</em>, its full
 *       encoding.
 *   <li>The hash of its key puts a state into a <em>partition</em>. A <em>slice</em> is a range of partitions, which
 *       one thread or Spark task owns.
 *   <li>A state's <em>position</em> is its partition and its index there, within one level.
 *   <li>An <em>action</em> is the number of an operation. A successor's <em>ordinal</em> is its index among the
 *       successors of its parent.
 * </ul>
 *
 * <p>The search is deterministic. States in a level are ordered by partition, then by arrival, and successors arrive in
 * the order of their parents. Counts and traces therefore do not depend on the number of threads or slices.
 */
package dev.pagetwin.checker.model.explore.engine;
