/** The invariants, by subject. Each is checked in every state. */
package dev.pagetwin.spec.invariant;
