package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An event inside a step of the model that hardware or a lockless reader could observe. The implementation records
 * these events in order while it takes a step, and each {@link Monitor} then checks the list. Invariants cannot do
 * that, since they see only the states before and after the step. Another CPU's events come first in the list.
 */
public sealed interface HardwareEvent {
    /** The page was allocated; its tags are uninitialised. */
    record Allocated(Pfn page) implements HardwareEvent {}

    /** All tags of the page were written. */
    record TagsWritten(Pfn page) implements HardwareEvent {}

    /** {@code PG_mte_tagged} was set. */
    record FlagSet(Pfn page) implements HardwareEvent {}

    /** Tags of the page were written, although its tag storage block was not reserved for tags. */
    record TagsWrittenWithoutStorage(Pfn page) implements HardwareEvent {}

    /**
     * The tag storage block was reserved for tags, so tags may now be written to it.
     *
     * @param dirtyData whether the block has dirty data cache lines
     */
    record BlockReserved(Pfn block, boolean dirtyData) implements HardwareEvent {}

    /**
     * The tag storage block went back to the page allocator.
     *
     * @param dirtyPage a page whose tags are in the block and still have dirty cache lines, or null if there is none
     */
    record BlockReleased(Pfn block, @Nullable Pfn dirtyPage) implements HardwareEvent {}

    /**
     * A function that may sleep was called.
     *
     * @param atomic whether the caller was in atomic context
     */
    record MightSleep(boolean atomic) implements HardwareEvent {}

    /**
     * A PTE or a PMD mapping was changed from {@code was} to {@code now}. Null stands for an invalid entry.
     *
     * @param pages the number of pages that the entry translates
     */
    record PteWritten(
            MmId mm,
            Va va,
            int pages,
            @Nullable Translation was,
            @Nullable Translation now) implements HardwareEvent {}

    /**
     * Another CPU accessed a page during the step, and hardware set the access flag or the dirty state in its PTE.
     *
     * @param dirty whether the access was a store
     * @param contiguous whether the PTE had {@code PTE_CONT}
     */
    record Marked(Va va, boolean dirty, boolean contiguous) implements HardwareEvent {}

    /**
     * Another CPU stored to a page during the step, and the step lost the dirty bit of that store. This event is added
     * after the step, if a PTE or folio has ended up clean where the specification has it dirty.
     */
    record EndedClean() implements HardwareEvent {}

    /**
     * The PTE at {@code va} had this valid value at some moment during a lockless read of its contpte block. These
     * events list the values that the reader could have seen.
     */
    record Held(Va va, Translation pte) implements HardwareEvent {}

    /** {@code ptep_get_lockless} returned a valid PTE. */
    record ReadLockless(Va va, Translation pte) implements HardwareEvent {}

    /**
     * The translations of a range were flushed ({@code TLBI} and {@code DSB}).
     *
     * @param agents the CPUs and devices whose TLBs were flushed
     */
    record Flushed(MmId mm, Va first, Va last, Set<Agent> agents) implements HardwareEvent {
        public Flushed {
            agents = Set.copyOf(agents);
        }

        boolean overlaps(MmId space, int start, int count) {
            return mm.equals(space) && first.index() < start + count && start <= last.index();
        }
    }

    /**
     * The PTEs of an aligned group of {@code CONT_PTES} PTEs, after a step that wrote some of them. The group need not
     * have {@code PTE_CONT}.
     *
     * @param entries in address order; null is an invalid PTE
     * @param folios the folios that they map
     */
    record BlockAfterStep(MmId mm, Va first, List<@Nullable Translation> entries, Set<Pfn> folios)
            implements HardwareEvent {
        boolean contiguous() {
            return entries.stream().anyMatch(entry -> entry != null && entry.contiguous());
        }

        List<Translation> valid() {
            List<Translation> valid = new ArrayList<>();
            for (@Nullable Translation entry : entries) {
                if (entry != null) {
                    valid.add(entry);
                }
            }
            return valid;
        }
    }

    /**
     * The hardware's view of a valid PTE.
     *
     * @param page the frame. The zero page has no frame in the model, and gets the number after the last frame
     * @param contiguous whether {@code PTE_CONT} is set
     * @param writable whether software allows writes
     * @param writes whether hardware allows writes at once. A PTE that is {@code writable} without {@code writes} is
     *     clean. A write through it makes it dirty, or faults if the CPU or device cannot update PTEs
     * @param tagged whether it has the tagged memory attribute
     * @param dirty whether software considers it dirty
     * @param young the access flag
     */
    record Translation(
            Pfn page,
            boolean contiguous,
            boolean writable,
            boolean writes,
            boolean tagged,
            boolean dirty,
            boolean young) {
        /** A young translation that is dirty if hardware allows writes. */
        public Translation(Pfn page, boolean contiguous, boolean writable, boolean writes, boolean tagged) {
            this(page, contiguous, writable, writes, tagged, /* dirty= */ writes, /* young= */ true);
        }
    }
}
