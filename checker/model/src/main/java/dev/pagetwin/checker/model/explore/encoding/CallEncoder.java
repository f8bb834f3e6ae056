package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.state.Call;

/**
 * Encodes a {@link Call}: a system call or page fault that a process has begun and not finished. {@link MachineEncoder}
 * writes it as part of a state, and {@link CallDecoder} reads it back. The encoding is four bits (a nibble) for the
 * type of the call, followed by its fields. The record of each type explains its fields.
 */
final class CallEncoder {
    private CallEncoder() {}

    static void put(Call call, FieldWriter out) {
        switch (call) {
            case Call.SwappingIn fault -> {
                out.putNibble(TypeCodes.CALL_SWAPPING_IN);
                out.putVa(fault.va());
                out.putSlot(fault.slot());
                out.putOptionalPfn(fault.page());
                out.putFlag(fault.bypass());
            }
            case Call.Reserving fault -> {
                // This is a fault that reserves tag storage for a folio.
                out.putNibble(TypeCodes.CALL_RESERVING);
                out.putVa(fault.va());
                out.putPfn(fault.page());
                out.putPfn(fault.next());
                out.putNibble(fault.tries());
                out.putFlag(fault.allocating());
            }
            case Call.Protecting mprotect -> {
                out.putNibble(TypeCodes.CALL_PROTECTING);
                out.putVa(mprotect.next());
                out.putVa(mprotect.last());
                out.putFlags(mprotect.clearing(), mprotect.sawUntagged());
            }
            case Call.Moving mremap -> {
                out.putNibble(TypeCodes.CALL_MOVING);
                out.putVa(mremap.from());
                out.putNumber(mremap.len());
                out.putVa(mremap.to());
                out.putNumber(mremap.size());
                out.putOptionalVa(mremap.next());
                out.putFlag(mremap.back());
            }
            case Call.Forking fork -> {
                out.putNibble(TypeCodes.CALL_FORKING);
                out.putMmId(fork.child());
                out.putVa(fork.next());
            }
            case Call.Zapping zap -> {
                out.putNibble(TypeCodes.CALL_ZAPPING);
                out.putVa(zap.first());
                out.putVa(zap.last());
                out.putNibble(zap.reason().ordinal());
            }
            case Call.Collapsing collapse -> {
                out.putNibble(TypeCodes.CALL_COLLAPSING);
                out.putVa(collapse.va());
                out.putNibble(collapse.order());
                out.putPfn(collapse.to());
                out.putFlag(collapse.copied());
            }
            case Call.Copying fault -> {
                // This is a copy-on-write fault that has copied the page, and has yet to map the copy.
                out.putNibble(TypeCodes.CALL_COPYING);
                out.putVa(fault.va());
                out.putPfn(fault.from());
                out.putPfn(fault.to());
                out.putFlag(fault.unshare());
            }
            case Call.Poking poke -> {
                // This is a ptrace call that has written a tag, and has yet to mark the page dirty.
                out.putNibble(TypeCodes.CALL_POKING);
                out.putPfn(poke.page());
            }
            case Call.Installing fault -> {
                // This is a swap fault that has freed the slot, and has yet to set the PTE.
                out.putNibble(TypeCodes.CALL_INSTALLING);
                out.putVa(fault.va());
                out.putSlot(fault.slot());
                out.putPfn(fault.page());
            }
        }
    }
}
