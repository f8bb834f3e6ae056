/** A failing program as text for a report or a mail, and as a long C reproducer. */
package dev.pagetwin.checker.linux.triage.cex;
