/**
 * Runs the specification and an implementation in lockstep, and compares them after each step.
 *
 * <p>Begin with {@link dev.pagetwin.checker.model.twin.Twin}, which holds the two sides, and
 * {@link dev.pagetwin.checker.model.twin.StepChecker}, which decides whether a step passes. The package uses these
 * words:
 *
 * <ul>
 *   <li>A <em>step</em> is one atomic operation, such as a store or the unmapping of one PTE. A system call may take
 *       several.
 *   <li>The <em>guard</em> of an operation says whether it can happen in a state. If so, the operation is
 *       <em>enabled</em>. If not, it is <em>rejected</em> and changes nothing.
 *   <li>A <em>design</em> is the scheme under test. The <em>reference</em> is pagetwin's own implementation.
 *   <li>The <em>bounds</em> are the size and the configuration of the modelled machine.
 *   <li>An <em>invariant</em> is a rule about a state or a step. A <em>monitor</em> is a rule about the hardware events
 *       of a step, such as its PTE writes and TLB flushes.
 *   <li>A <em>divergence</em> is the first failure of a run.
 * </ul>
 */
package dev.pagetwin.checker.model.twin;
