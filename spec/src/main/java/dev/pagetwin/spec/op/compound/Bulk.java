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
 * Steps that do a whole call on many pages at once. The implementation has optimised entry points for them, and these
 * records specify them. Each record stands for a sequence of ordinary operations with nothing in between, and so adds
 * no behaviour. They are not in the catalogue of operations ({@code Ops.KINDS}), so exhaustive searches do not try
 * them.
 *
 * <p>Unless a record says otherwise, the first operation that fails or is rejected ends the sequence, and gives its
 * result. The earlier ones keep their effect.
 *
 * <p>The comments name ordinary operations as trace files do: {@code zap} clears one PTE, and {@code stg} stores one
 * memory tag. A guard here checks only that the range exists, and returns null to allow the step. {@link BulkSteps} and
 * {@link BulkSwap} run the sequences, starting from the state {@code m}.
 */
public sealed interface Bulk extends Op {
    @Override
    default @Nullable Rejection guard(Machine m) {
        return null;
    }

    /** {@code fork}, and then each {@code fork.copy-pte}. */
    @Operation(kernel = "dup_mmap", by = PROGRAM, text = "{mm} forks {child} in one call")
    record Fork(MmId mm, MmId child) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).fork(this);
        }
    }

    /** {@code exit}, and then each {@code zap}. */
    @Operation(kernel = "exit_mmap", by = PROGRAM, text = "{mm} exits in one call")
    record Exit(MmId mm) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).exit(this);
        }
    }

    /** {@code munmap}, and then each {@code zap}. */
    @Operation(kernel = "do_vmi_munmap", by = PROGRAM, text = "{mm} unmaps {va} in one call")
    record Munmap(MmId mm, Va va, int len) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).munmap(this);
        }
    }

    /** {@code mprotect} with all its further steps. */
    @Operation(kernel = "do_mprotect_pkey", by = PROGRAM, text = "{mm}: mprotect on {va} in one call")
    record Mprotect(MmId mm, Va va, int len, Prot prot, boolean mte) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).mprotect(this);
        }
    }

    /** {@code mremap} with all its further steps. */
    @Operation(kernel = "sys_mremap", by = PROGRAM, text = "{mm}: mremap on {va} in one call")
    record Mremap(
            MmId mm, Va va, int len, int size, @Nullable Va to) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSteps(m).mremap(this);
        }
    }

    /** A write {@code fault} and a {@code store} for each page, with consecutive frames. */
    @Operation(kernel = "do_anonymous_page", by = PROGRAM, text = "{mm} fills the range from {va}")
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

    /** {@code stg} on each granule of each page. */
    @Operation(kernel = Operation.HARDWARE, by = PROGRAM, text = "{mm} tags the range from {va}")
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
         * Returns the tags, one for each granule, that this step writes to one page. The page looks like a heap of
         * {@code objects} objects, with tags up to {@code tag}. The page's number is then added to each tag, modulo
         * {@code tag + 1}, so that neighbouring pages differ.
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
     * Reclaims each small folio of the range, to the free slots from {@code slot} on. A page that cannot go is put
     * back.
     */
    @Operation(kernel = "shrink_folio_list", by = PROGRAM, text = "{mm} swaps out the range from {va}")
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

    /** Faults each swap entry of the range in, to the free frames from {@code page} on, and frees its slot. */
    @Operation(kernel = "do_swap_page", by = PROGRAM, text = "{mm} swaps in the range from {va}")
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
     * {@code swapoff} with one pass over all swap entries, to the free frames from {@code page} on. The result is that
     * of {@code swapoff.finish}.
     */
    @Operation(kernel = "try_to_unuse", by = PROGRAM, text = "swapoff runs in one call")
    record Swapoff(SwapDeviceId device, Pfn page) implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return new BulkSwap(m).swapoff(this);
        }
    }

    /**
     * Changes nothing. The implementation saves its state, returns to that of the previous such step, and restores the
     * new one, as an exhaustive search does.
     */
    @Operation(kernel = Operation.HARDWARE, by = PROGRAM, text = "the state is saved and restored")
    record Snapshot() implements Bulk {
        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m);
        }
    }
}
