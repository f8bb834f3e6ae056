package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.invariant.MoveRanges;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the steps of a call in progress, such as munmap or fork, act on the right addresses. {@link TaggedSwap},
 * the small specification (core) of swap, has only steps on single PTEs, and knows no calls. So {@link SwapExplainer}
 * adds two rules from this class: each step lies within the range of its call, and a call that ends has covered its
 * whole range.
 */
final class CallRanges {
    private CallRanges() {}

    /** Whether a core step stays within the range of this call. A step without an address always does. */
    static boolean allows(@Nullable Call call, CoreStep step) {
        if (!(step.arguments().get(0) instanceof Address address)) {
            return true;
        }
        Va va = address.va();
        if (call instanceof Call.Zapping zap) {
            return va.isBetween(zap.first(), zap.last());
        }
        if (call instanceof Call.Forking fork) {
            return !step.name().equals("fork") || step.arguments().contains(fork.child());
        }
        if (call instanceof Call.Moving move && step.name().equals("mremap")) {
            return MoveRanges.isMoved(move, va)
                    && step.arguments().contains(new Va(va.index() + MoveRanges.distance(move)));
        }
        if (call instanceof Call.Moving move) {
            return MoveRanges.isUnmapped(move, va);
        }
        if (call instanceof Call.SwappingIn fault) {
            return va.equals(fault.va());
        }
        if (call instanceof Call.Copying fault) {
            return va.equals(fault.va());
        }
        return true;
    }

    /** Whether a call that has just ended has reached every PTE of its range. */
    static boolean isComplete(@Nullable Call call, MmId mm, Machine after, TaggedSwap core) {
        for (Address address : core.ptes().keySet()) {
            if (address.mm().equals(mm) && isLeftOut(call, address, after, core)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a PTE that still exists after the call shows that the call has missed it. */
    private static boolean isLeftOut(@Nullable Call call, Address address, Machine after, TaggedSwap core) {
        Va va = address.va();
        if (call instanceof Call.Forking fork) {
            Vma vma = after.mm(address.mm()).vmas().at(va);
            return !vma.dontCopy() && !vma.wipeOnFork() && !core.ptes().containsKey(new Address(fork.child(), va));
        }
        if (call instanceof Call.Zapping zap) {
            return va.isBetween(zap.first(), zap.last());
        }
        // munmap and mremap remove the VMAs of the PTEs that they are to clear or move.
        return !after.mm(address.mm()).vmas().has(va);
    }
}
