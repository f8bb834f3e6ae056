/**
 * The pages of a failing program after each call, as the base and the patched kernel have them. This explains a
 * failure, and has no part in a verdict. Start at {@link dev.pagetwin.checker.linux.triage.timeline.StateTable}.
 */
package dev.pagetwin.checker.linux.triage.timeline;
