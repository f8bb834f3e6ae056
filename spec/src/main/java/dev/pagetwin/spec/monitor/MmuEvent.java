package dev.pagetwin.spec.monitor;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One action of a CPU that matters to the translation of user addresses: a page table store, a TLB flush, a barrier,
 * and so on. The events come from the trace of a real kernel, or from {@link ModelTlbs}. {@link MmuChecks} checks a
 * sequence of them against the {@link MmuRule}s.
 *
 * <p>Addresses and sizes are in pages. An {@code asid} identifies an address space, and a {@code frame} is a page frame
 * number.
 */
public sealed interface MmuEvent {
    /**
     * The position of an entry in a page table.
     *
     * @param page the first virtual page that the entry translates
     * @param pages the number of pages that the entry translates
     * @param block the number of entries in a contiguous block at its level
     */
    record Entry(int asid, long page, long pages, int block) {
        /** The number of pages that one TLB entry for the descriptor may translate. The range is naturally aligned. */
        long reach(Descriptor descriptor) {
            return descriptor.contiguous() ? pages * block : pages;
        }
    }

    /**
     * A page table entry was written. Linking or unlinking a whole table gives one such event for each of its entries.
     *
     * @param was the old descriptor, or null if it was invalid
     * @param now the new descriptor, or null if it is invalid
     * @param atomic whether the old value was read in the same access
     * @param cpus one bit for each CPU that has run this address space
     */
    record Stored(
            Entry entry, @Nullable Descriptor was, @Nullable Descriptor now, boolean atomic, int cpus, long thread)
            implements MmuEvent {
        /** Whether other CPUs may hold the old translation. */
        boolean mayBeCachedBeyond(int cpu) {
            int onlyThisCpu = 1 << cpu;
            return cpus != onlyThisCpu;
        }
    }

    /**
     * A <em>placeholder</em> was written ({@code set} is true) or cleared. A placeholder is a PTE that is invalid for
     * hardware but not empty, such as a swap entry.
     */
    record Placeholder(Entry entry, boolean set, long thread) implements MmuEvent {}

    /**
     * A {@code TLBI}.
     *
     * @param asid the address space, or {@link #ANY}
     * @param end the exclusive end of the range; {@link Long#MAX_VALUE} if the instruction takes no address
     * @param hint the level hint, as the size of a leaf entry in pages, or {@link #ANY}
     * @param lastLevel whether the walk caches are left alone
     * @param local whether other CPUs are left alone
     */
    record Invalidated(int asid, long first, long end, long hint, boolean lastLevel, boolean local, int cpu)
            implements MmuEvent {
        public static final int ANY = -1;

        /** Whether this is a flush by address and ASID that covers the entry. */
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
     * @param local whether it holds for this CPU only
     */
    record Barrier(boolean full, boolean local, int cpu) implements MmuEvent {}

    /**
     * A CPU has run a {@code DMB} or a store-release. A trace needs to contain only the first of these after each
     * {@link TagsFilled}.
     */
    record Ordered() implements MmuEvent {}

    /**
     * A thread began a system call that revokes access to a range, such as munmap or mprotect. Once the call has
     * succeeded, no write may go through the old translations of that range. If the call removes a {@link Placeholder},
     * the old translation of that PTE must not be used either.
     *
     * @param end the exclusive end of the range
     * @param reads whether the call revokes read access too
     */
    record Revoking(int asid, long first, long end, boolean reads, long thread) implements MmuEvent {}

    /** A thread returned to user space. {@code succeeded} has a meaning only after {@link Revoking}. */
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
     * A frame was given a clean entry, and its folio is clean too. Reported just before {@link Unlocked}; hardware
     * cannot see this.
     */
    record CleanFolio(long frame, long thread) implements MmuEvent {}

    /** An address space has lost its last page table, and never runs again. */
    record Ended(int asid) implements MmuEvent {}

    /**
     * No thread could run. If a thread has changed a PTE and not flushed it yet, that thread has therefore gone to
     * sleep, and was not merely preempted.
     */
    record Idle() implements MmuEvent {}

    /** A frame was cleared, or a page was copied into it. That is how hardware sees an allocation. */
    record Filled(long frame, long thread) implements MmuEvent {}

    /** Frames went to or came from the page allocator. Hardware cannot see this. */
    record Recycled(long frame, long frames) implements MmuEvent {}

    /**
     * Tags of a frame were written.
     *
     * @param wholePage whether by the instructions that initialise or restore whole pages
     */
    record TagsFilled(long frame, boolean wholePage, long thread) implements MmuEvent {}
}
