/** Reads counterexamples of either format, and replays them on a kernel. */
package dev.pagetwin.checker.linux.search.replay;
