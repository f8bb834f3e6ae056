/** Confirms and shrinks a failure, and decides whether it is new. */
package dev.pagetwin.checker.linux.triage;
