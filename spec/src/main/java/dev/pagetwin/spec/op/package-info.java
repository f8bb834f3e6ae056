/**
 * One file per kernel path, one record per atomic section. Its comment says what happens and which locks are held, and
 * {@link dev.pagetwin.spec.op.Operation} names the kernel function. The rule follows: {@code guard} checks the
 * preconditions in order, and {@code step} applies the effect.
 */
package dev.pagetwin.spec.op;
