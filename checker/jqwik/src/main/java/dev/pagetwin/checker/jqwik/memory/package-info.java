/**
 * One jqwik property for any {@link dev.pagetwin.spec.memory.Memory}. {@code MemoryContract} states it, and the other
 * classes fit {@code dev.pagetwin.checker.memory} into jqwik's life cycle.
 */
package dev.pagetwin.checker.jqwik.memory;
