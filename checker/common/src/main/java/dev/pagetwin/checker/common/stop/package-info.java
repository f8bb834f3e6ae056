/** Ending a run early: cooperative cancellation, and limits of pagetwin. */
package dev.pagetwin.checker.common.stop;
