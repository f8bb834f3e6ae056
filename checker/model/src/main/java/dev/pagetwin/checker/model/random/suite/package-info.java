/** The runs that verify all of the reference implementation, for the jqwik suite, {@code check} and mutation analysis. */
package dev.pagetwin.checker.model.random.suite;
