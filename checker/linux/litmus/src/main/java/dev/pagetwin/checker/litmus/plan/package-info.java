/**
 * Translates each call of a litmus test into operations of the specification (the "model").
 *
 * <p>The model runs a call as several operations, between which another task may run. A
 * {@link dev.pagetwin.checker.litmus.plan.Plan} says which operations those are, and
 * {@link dev.pagetwin.checker.litmus.plan.CallPlans} has the plan of each call. Plans are built from the combinators in
 * {@code Plans}: read that class first.
 *
 * <p>A plan only proposes operations. Only their own guards and steps change a state, so a mistake here cannot break an
 * invariant.
 */
package dev.pagetwin.checker.litmus.plan;
