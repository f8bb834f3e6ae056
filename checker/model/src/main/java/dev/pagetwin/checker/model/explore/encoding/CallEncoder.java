package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.state.Call;

/** Encodes a {@link Call} as a nibble for its type, followed by its fields. */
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
                out.putNibble(TypeCodes.CALL_COPYING);
                out.putVa(fault.va());
                out.putPfn(fault.from());
                out.putPfn(fault.to());
                out.putFlag(fault.unshare());
            }
            case Call.Poking poke -> {
                out.putNibble(TypeCodes.CALL_POKING);
                out.putPfn(poke.page());
            }
            case Call.Installing fault -> {
                out.putNibble(TypeCodes.CALL_INSTALLING);
                out.putVa(fault.va());
                out.putSlot(fault.slot());
                out.putPfn(fault.page());
            }
        }
    }
}
