/**
 * The operations, in chapters. Each chapter is a package that uses only earlier ones and {@code shared}.
 *
 * <p>A file is one kernel path, and a record one atomic section. Its comment says what happens and which locks are
 * held, and {@link dev.pagetwin.spec.op.Operation} names the kernel function. The rule follows: {@code guard} checks
 * the preconditions in order, and {@code step} applies the effect.
 *
 * <p>In a rule, {@code m} is the machine before the step, and {@code out} is the next state while it is being built. A
 * guard returns null if the step is enabled. The <em>ghost</em> of a page is the content that its process must read.
 */
package dev.pagetwin.spec.op;
