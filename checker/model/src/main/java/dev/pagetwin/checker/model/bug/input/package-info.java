/** Finds and reads the counterexamples that a user names. */
package dev.pagetwin.checker.model.bug.input;
