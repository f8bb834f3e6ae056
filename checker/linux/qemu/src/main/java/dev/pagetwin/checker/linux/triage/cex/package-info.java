/** A failing program as a counterexample file and as a C reproducer. */
package dev.pagetwin.checker.linux.triage.cex;
