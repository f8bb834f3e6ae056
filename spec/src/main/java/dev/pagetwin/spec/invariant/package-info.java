/**
 * The invariants, by subject. Each is checked in every state, or on every step. Begin with {@code ContentInvariants}.
 *
 * <p>An invariant only reads states. It calls no helper that computes an operation's effect, since a mistake in that
 * helper would then be on both sides of the comparison.
 */
package dev.pagetwin.spec.invariant;
