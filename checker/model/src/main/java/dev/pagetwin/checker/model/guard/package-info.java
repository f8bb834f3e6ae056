/** Turns the hangs, exceptions and locking errors of any design, in Java or C, into failures of a step. */
package dev.pagetwin.checker.model.guard;
