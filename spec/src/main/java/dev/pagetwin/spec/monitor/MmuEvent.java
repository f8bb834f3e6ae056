package dev.pagetwin.spec.monitor;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One action of a CPU that matters to the translation of user addresses: a page table store, a TLB flush, a barrier,
 * and so on. The events come from the trace of a real kernel, or are translated from a step of the model by
 * {@link ModelTlbs}.
 *
 * <p>Addresses and sizes are in pages.
 */
public sealed interface MmuEvent {
    /**
     * The position of an entry in a page table.
     *
     * @param page the first virtual page that the entry translates
     * @param pages the number of pages that the entry translates
     * @param block how many entries of this level form a contiguous block, which a TLB may hold as one entry
     */
    record Entry(int asid, long page, long pages, int block) {
        /** The number of pages that one TLB entry for the descriptor may translate. The range is naturally aligned. */
        long reach(Descriptor descriptor) {
            return descriptor.contiguous() ? pages * block : pages;
        }
    }

    /**
     * A page table entry was written. Linking or unlinking a whole table gives one such event for each valid entry.
     *
     * @param was the old descriptor, or null if it was invalid
     * @param now the new descriptor, or null if it is invalid
     * @param atomic whether the store was an atomic exchange, which also read the old value
     * @param cpus one bit for each CPU that has run this address space
     */
    record Stored(
            Entry entry, @Nullable Descriptor was, @Nullable Descriptor now, boolean atomic, int cpus, long thread)
            implements MmuEvent {
        boolean mayBeCachedBeyond(int cpu) {
            int onlyThisCpu = 1 << cpu;
            return cpus != onlyThisCpu;
        }
    }

    /**
     * A placeholder, a PTE that is invalid for hardware but not empty, such as a swap entry, was written or cleared.
     */
    record Placeholder(Entry entry, boolean set, long thread) implements MmuEvent {}

    /**
     * A {@code TLBI} instruction, which invalidates TLB entries.
     *
     * @param asid the address space, or {@link #ANY} for all address spaces
     * @param end the exclusive end of the range; {@link Long#MAX_VALUE} if the instruction takes no address
     * @param hint the size in pages of the mappings to invalidate (the level hint), or {@link #ANY} if there is no hint
     * @param lastLevel whether only mappings are invalidated, and not the cached pointers to page tables (walk caches)
     * @param local whether only this CPU's TLB is affected
     */
    record Invalidated(int asid, long first, long end, long hint, boolean lastLevel, boolean local, int cpu)
            implements MmuEvent {
        public static final int ANY = -1;

        boolean flushesByAddress(Entry entry) {
            return asid == entry.asid() && end != Long.MAX_VALUE && covers(entry);
        }

        boolean covers(Entry entry) {
            return first < entry.page() + entry.pages() && entry.page() < end;
        }
    }

    /**
     * A {@code DSB} that orders stores.
     *
     * @param full whether it also waits for this CPU's {@code TLBI}s
     * @param local whether its effect is limited to this CPU
     */
    record Barrier(boolean full, boolean local, int cpu) implements MmuEvent {}

    /**
     * A CPU has run a {@code DMB} or a store-release. A trace needs to contain only the first of these after each
     * {@link TagsFilled}.
     */
    record Ordered() implements MmuEvent {}

    /**
     * A thread began a system call that revokes write access to a range, and possibly read access: munmap or mprotect,
     * for example. Once the call has succeeded, no TLB may still allow a revoked access to the range. The same holds
     * for a PTE whose {@link Placeholder} the call removes.
     *
     * @param end the exclusive end of the range
     * @param reads whether the call revokes read access too
     */
    record Revoking(int asid, long first, long end, boolean reads, long thread) implements MmuEvent {}

    /**
     * A thread returned to user space.
     *
     * @param succeeded whether its system call succeeded. This is meaningful only for a call that began with a
     *     {@link Revoking} event
     */
    record Returned(int asid, long thread, boolean succeeded) implements MmuEvent {
        public Returned(int asid, long thread) {
            this(asid, thread, /* succeeded= */ true);
        }
    }

    /**
     * A thread has dropped a spinlock. A trace needs to contain only the first unlock after each change of a valid
     * entry.
     */
    record Unlocked(long thread) implements MmuEvent {}

    /**
     * The thread has mapped the frame with a clean entry, and the folio's dirty flag is clear too. Hardware cannot see
     * that flag, so the trace adds this event just before {@link Unlocked}.
     */
    record CleanFolio(long frame, long thread) implements MmuEvent {}

    /** An address space has lost its last page table, and never runs again. */
    record Ended(int asid) implements MmuEvent {}

    /**
     * No thread could run. So if a thread still has a PTE to flush at this point, it has gone to sleep without
     * flushing. It was not merely preempted.
     */
    record Idle() implements MmuEvent {}

    /** A frame was zeroed, or a page was copied into it. To hardware, this is the only sign of an allocation. */
    record Filled(long frame, long thread) implements MmuEvent {}

    /** {@code frames} frames from {@code frame} on were freed or allocated. Hardware cannot see this. */
    record Recycled(long frame, long frames) implements MmuEvent {}

    /**
     * Tags of a frame were written.
     *
     * @param wholePage whether they were written by the instructions that initialise or restore a whole page's tags
     */
    record TagsFilled(long frame, boolean wholePage, long thread) implements MmuEvent {}
}
