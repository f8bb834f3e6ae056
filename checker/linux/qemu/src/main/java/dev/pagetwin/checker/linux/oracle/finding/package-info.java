/** A failing program, and the variants of it that both the search and triage run. */
package dev.pagetwin.checker.linux.oracle.finding;
