/** Replays counterexamples of either format on a kernel. */
package dev.pagetwin.checker.linux.triage.replay;
