/** The cleanup at the end of a run, and the goals by which it finishes calls and brings pages back. */
package dev.pagetwin.checker.model.twin.cleanup;
