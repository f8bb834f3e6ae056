/**
 * The three cores of the specification: {@link dev.pagetwin.spec.core.TaggedSwap}, which is the one to read first,
 * {@link dev.pagetwin.spec.core.ContpteBlocks} and {@link dev.pagetwin.spec.core.DynamicTagStorage}.
 *
 * <p>A core is a record of sets and maps. Its public methods that return nothing are its steps, and the public boolean
 * ones without parameters are its invariants. The search and the proof find both by that rule.
 */
package dev.pagetwin.spec.core;
