/** The runs that verify all of the reference implementation, for its tests, {@code check} and mutation analysis. */
package dev.pagetwin.checker.model.random.suite;
