/** Runs litmus tests on a design from jqwik. */
package dev.pagetwin.checker.linux.jqwik;
