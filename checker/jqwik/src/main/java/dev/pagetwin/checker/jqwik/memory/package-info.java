/**
 * One jqwik property for any {@link dev.pagetwin.spec.memory.Memory}. Read {@code MemoryContract}, which states it,
 * {@code MemoryActions}, which draws the calls, and {@code SideBySide}, which judges them. The other classes print,
 * shrink and time the calls.
 */
package dev.pagetwin.checker.jqwik.memory;
