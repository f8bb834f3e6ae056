/** Translates step-level counterexamples into system calls, and replays them on a real kernel. */
package dev.pagetwin.checker.linux.search.translate;
