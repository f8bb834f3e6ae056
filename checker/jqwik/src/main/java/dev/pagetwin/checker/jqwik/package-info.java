/** Lockstep tests for use in other projects. Requires jqwik. */
package dev.pagetwin.checker.jqwik;
