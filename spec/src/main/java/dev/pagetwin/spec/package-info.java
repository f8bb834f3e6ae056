/**
 * The executable specification. Begin with the cores, such as {@link dev.pagetwin.spec.core.TaggedSwap}.
 * {@link dev.pagetwin.spec.Machine} is the state of
 * the full specification. {@code spec.op} has its operations, in chapters; {@code spec.invariant} the properties of
 * every state and step; and {@code spec.monitor} the ordering rules for events that hardware can see.
 */
package dev.pagetwin.spec;
