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
 * {@link TaggedSwap} knows no calls, so this adds two rules: an operation without an address acts only within its
 * call's range, and a call that ends has covered its whole range. A null {@code call} means that none is in progress.
 */
final class CallRanges {
    private CallRanges() {}

    static boolean allows(@Nullable Call call, CoreStep step) {
        if (!(step.arguments().get(0) instanceof Address address)) {
            return true;
        }
        Va va = address.va();
        return switch (call) {
            // munmap, exit or MADV_DONTNEED clears only the PTEs of its range.
            case Call.Zapping zap -> va.isBetween(zap.first(), zap.last());
            case Call.Forking fork ->
                !step.name().equals("fork") || step.arguments().contains(fork.child());
            // mremap moves a PTE of the old range to the same position in the new range.
            case Call.Moving move
            when step.name().equals("mremap") ->
                MoveRanges.isMoved(move, va)
                        && step.arguments().contains(new Va(va.index() + MoveRanges.distance(move)));
            // The other steps of mremap unmap the destination, or the tail that is cut off the old range.
            case Call.Moving move -> MoveRanges.isUnmapped(move, va);
            case Call.SwappingIn fault -> va.equals(fault.va());
            case Call.Copying fault -> va.equals(fault.va());
            case null, default -> true;
        };
    }

    static boolean hasReachedEveryPte(@Nullable Call call, MmId mm, Machine after, TaggedSwap core) {
        for (Address address : core.ptes().keySet()) {
            if (address.mm().equals(mm) && isLeftOut(call, address, after, core)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isLeftOut(@Nullable Call call, Address address, Machine after, TaggedSwap core) {
        Va va = address.va();
        if (call instanceof Call.Forking fork) {
            // The child must have a copy of the parent's PTE, unless the VMA says that fork does not copy it.
            Vma vma = after.mm(address.mm()).vmas().at(va);
            return !vma.dontCopy() && !vma.wipeOnFork() && !core.ptes().containsKey(new Address(fork.child(), va));
        }
        if (call instanceof Call.Zapping zap) {
            return va.isBetween(zap.first(), zap.last());
        }
        // Any other call has missed the PTE if its VMA is gone. For example, mremap removes the VMA of the old range.
        return !after.mm(address.mm()).vmas().has(va);
    }
}
