/**
 * A memory manager that makes the kernel's decisions. {@link dev.pagetwin.impl.manager.Manager} checks arguments and
 * plays the MMU. {@code PageFaults} gets frames from an {@link dev.pagetwin.impl.manager.AllocationPolicy}, failing
 * that from {@code Reclaimer}, and wins tag storage back with {@code Evacuator}.
 *
 * <p>All of them change the kernel only by {@link dev.pagetwin.impl.manager.Steps}. Each takes its frames before its
 * first step and never races, so no step has to be undone.
 */
package dev.pagetwin.impl.manager;
