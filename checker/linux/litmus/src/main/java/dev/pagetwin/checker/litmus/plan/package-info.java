/**
 * The table that maps each call to the operations of its kernel path:
 * {@link dev.pagetwin.checker.litmus.plan.CallPlans}. A plan only proposes operations. Their guards and steps alone
 * change a state, so a mistake here cannot break an invariant.
 */
package dev.pagetwin.checker.litmus.plan;
