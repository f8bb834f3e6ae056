package dev.pagetwin.spec.op.compound;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.HeapTags;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Steps that do a whole call on many pages at once. Some specify the implementation's optimised loops. Each record
 * stands for an uninterrupted sequence of ordinary operations, and so adds no behaviour. So an exhaustive search
 * gets to each of its states by the ordinary operations.
 *
 * <p>Unless a record says otherwise, the sequence ends at the first operation that fails or is rejected, and has that
 * operation's result. The earlier operations keep their effect.
 *
 * <p>The guard checks at most that the range and its frames exist.
 */
public sealed interface Bulk extends Op {
    @Override
    default @Nullable Rejection guard(Machine m) {
        return null;
    }

    @Operation(kernel = "dup_mmap", by = PROGRAM, text = "{mm} forks {child} in one call")
    record Fork(MmId mm, MmId child) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).fork(this);
        }
    }

    @Operation(kernel = "exit_mmap", by = PROGRAM, text = "{mm} exits in one call")
    record Exit(MmId mm) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).exit(this);
        }
    }

    @Operation(kernel = "do_vmi_munmap", by = PROGRAM, text = "{mm} unmaps {va} in one call")
    record Munmap(MmId mm, Va va, int len) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).munmap(this);
        }
    }

    /** {@code mte} stands for {@code PROT_MTE}. */
    @Operation(kernel = "do_mprotect_pkey", by = PROGRAM, text = "{mm}: mprotect on {va} in one call")
    record Mprotect(MmId mm, Va va, int len, Prot prot, boolean mte) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).mprotect(this);
        }
    }

    /**
     * @param size the new length in pages
     * @param to the new address, or null to resize in place
     */
    @Operation(kernel = "sys_mremap", by = PROGRAM, text = "{mm}: mremap on {va} in one call")
    record Mremap(
            MmId mm, Va va, int len, int size, @Nullable Va to) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).mremap(this);
        }
    }

    /** Faults in each page for writing and stores {@code data} in it, using consecutive frames from {@code page} on. */
    @Operation(kernel = "do_anonymous_page", by = PROGRAM, text = "{mm} fills {va} in one call")
    record Populate(MmId mm, Va va, int len, Pfn page, int data) implements Bulk {
        @Override
        public @Nullable Rejection guard(Machine m) {
            boolean framesExist = page.index() + len <= m.bounds().pages();
            return m.bounds().inRange(va, len) && framesExist ? null : Rejection.OUT_OF_RANGE;
        }

        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).populate(this);
        }
    }

    /**
     * Stores a tag in each granule of each page. The tags imitate a heap.
     *
     * @param objects the number of heap objects in each page. All granules of an object get the same tag
     * @param tag the highest tag to use
     */
    @Operation(kernel = Operation.HARDWARE, by = PROGRAM, text = "{mm} tags {va} in one call")
    record SetTags(MmId mm, Va va, int len, int objects, int tag) implements Bulk {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return m.bounds().inRange(va, len) ? null : Rejection.OUT_OF_RANGE;
        }

        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).setTags(this);
        }

        /**
         * All pages start from the same pattern of tags. The page's position is added to each tag, modulo {@code tag +
         * 1}, so that neighbouring pages differ.
         *
         * @param page the page's position in the range, from 0
         */
        public byte[] tagsOf(int page, int granules) {
            byte[] tags = HeapTags.of(granules, objects, tag);
            for (int granule = 0; granule < granules; granule++) {
                tags[granule] = (byte) ((tags[granule] + page) % (tag + 1));
            }
            return tags;
        }
    }

    /**
     * Swaps out each order-0 folio of the range, to the free slots from {@code slot} on. A page that cannot be swapped
     * out stays in memory, and the sequence goes on.
     */
    @Operation(kernel = "shrink_folio_list", by = PROGRAM, text = "{mm} swaps out {va} in one call")
    record SwapOut(MmId mm, Va va, int len, SlotId slot) implements Bulk {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return m.bounds().inRange(va, len) ? null : Rejection.OUT_OF_RANGE;
        }

        @Override
        public Outcome step(Machine m) {
            return new BulkSwap(m).swapOut(this);
        }
    }

    /** Swaps in each swapped page of the range and frees its slot if unused. Uses free frames from {@code page} on. */
    @Operation(kernel = "do_swap_page", by = PROGRAM, text = "{mm} swaps in {va} in one call")
    record SwapIn(MmId mm, Va va, int len, Pfn page) implements Bulk {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return m.bounds().inRange(va, len) ? null : Rejection.OUT_OF_RANGE;
        }

        @Override
        public Outcome step(Machine m) {
            return new BulkSwap(m).swapIn(this);
        }
    }

    /**
     * Runs swapoff, with one pass over all swap entries. The pages are read into the free frames from {@code page} on.
     * If swapoff can begin, the result is that of its last operation, {@code swapoff.finish}.
     */
    @Operation(kernel = "try_to_unuse", by = PROGRAM, text = "swapoff runs in one call")
    record Swapoff(SwapDeviceId device, Pfn page) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSwap(m).swapoff(this);
        }
    }

    /**
     * Tests the saving and restoring of states, on which exhaustive searches rely. The implementation saves its current
     * state, restores the state that the previous {@code Snapshot} step saved, and then restores the current state
     * again. So in the end nothing has changed.
     */
    @Operation(kernel = Operation.HARDWARE, by = PROGRAM, text = "the state is saved and restored")
    record Snapshot() implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m);
        }
    }
}
