/**
 * Runs the specification and an implementation in lockstep, and compares them after each step.
 *
 * <p>Begin with {@link dev.pagetwin.checker.model.twin.Twin}, which holds the two sides, and
 * {@link dev.pagetwin.checker.model.twin.StepChecker}, which decides whether a step passes.
 *
 * <p>The <em>guard</em> of an operation says whether it is <em>enabled</em> in a state, or <em>rejected</em> without
 * any change. The <em>bounds</em> are the size and the configuration of the modelled machine.
 */
package dev.pagetwin.checker.model.twin;
