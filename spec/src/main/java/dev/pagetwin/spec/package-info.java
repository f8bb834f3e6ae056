/**
 * The executable specification. {@link dev.pagetwin.spec.Machine} is the whole state. {@code spec.op} has the
 * operations, one file per kernel path; {@code spec.invariant} the properties of every state; {@code spec.monitor} the
 * ordering rules for hardware-visible events; and {@code spec.syscall} what a process may observe.
 */
package dev.pagetwin.spec;
