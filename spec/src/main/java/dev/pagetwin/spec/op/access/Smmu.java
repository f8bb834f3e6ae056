package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A device that shares a process's page tables (SVA), but cannot set the access or dirty flag itself. */
public final class Smmu {
    private Smmu() {}

    /**
     * The device reads a page. On an old PTE it faults, and {@code ptep_set_access_flags} makes the PTE young. Locks:
     * none, then the page table lock.
     */
    @Operation(kernel = "ptep_set_access_flags", by = PROGRAM, text = "a device reads {va} of {mm}")
    public record Touch(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.canAccess(m, mm, va, /* write= */ false);
        }

        @Override
        public Outcome step(Machine m) {
            return new Age.Touch(mm, va).step(m);
        }
    }

    /**
     * The device writes a page. On an old or clean PTE it faults, and {@code ptep_set_access_flags} sets the flags.
     * Locks: none, then the page table lock.
     *
     * @param data the value, 0 to 15
     */
    @Operation(kernel = "ptep_set_access_flags", by = PROGRAM, text = "a device stores {data} to {va} of {mm}")
    public record Store(MmId mm, Va va, int data) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.canAccess(m, mm, va, /* write= */ true);
        }

        @Override
        public Outcome step(Machine m) {
            return new dev.pagetwin.spec.op.access.Store(mm, va, data).step(m);
        }
    }
}
