/**
 * A memory manager that makes the kernel's decisions. {@link dev.pagetwin.impl.manager.Manager} checks arguments, and
 * passes accesses to {@code Mmu} and the rest to {@code SystemCalls}. {@code PageFaults} gets frames from an
 * {@link dev.pagetwin.impl.manager.AllocationPolicy}, failing that from {@code Reclaimer}, and wins tag storage back
 * with {@code Evacuator}.
 *
 * <p>All of them change the kernel only by {@link dev.pagetwin.impl.manager.Steps}. Each takes its frames before its
 * first step, so no step has to be undone. The exception is a fork that copies pinned pages.
 */
package dev.pagetwin.impl.manager;
