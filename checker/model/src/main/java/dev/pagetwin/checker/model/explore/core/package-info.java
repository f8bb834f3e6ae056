/**
 * The cores of the specification, searched alone and compared with the full code. A <em>core</em> is a small
 * specification of one subject: tagged swap, contiguous PTEs or dynamic tag storage. Its state is a record of sets and
 * maps, its steps are its public void methods, and its invariants are its public boolean methods without parameters.
 *
 * <p>For each core, a class named {@code ...States} or {@code ...Translator} maps a state of the full code to one of
 * the core, and a class named {@code ...Explainer} finds the core steps that have the effect of a transition.
 */
package dev.pagetwin.checker.model.explore.core;
