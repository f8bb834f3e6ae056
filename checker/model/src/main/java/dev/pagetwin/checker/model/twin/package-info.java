/** Lockstep execution and comparison of the specification and an implementation. */
package dev.pagetwin.checker.model.twin;
