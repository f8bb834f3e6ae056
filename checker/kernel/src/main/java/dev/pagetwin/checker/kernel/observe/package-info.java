/** A guest's counters, as values. */
package dev.pagetwin.checker.kernel.observe;
