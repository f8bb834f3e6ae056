package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;

/** Decodes what {@link CallEncoder} has written. This relies on Java evaluating arguments from left to right. */
final class CallDecoder {
    private CallDecoder() {}

    static Call read(FieldReader in) {
        return switch (in.readNibble()) {
            case TypeCodes.CALL_SWAPPING_IN ->
                new Call.SwappingIn(
                        in.readVa(), in.readSlot(), /* page= */ in.readOptionalPfn(), /* bypass= */ in.readFlag());
            case TypeCodes.CALL_RESERVING ->
                new Call.Reserving(
                        in.readVa(),
                        /* page= */ in.readPfn(),
                        /* next= */ in.readPfn(),
                        /* tries= */ in.readNibble(),
                        /* allocating= */ in.readFlag());
            case TypeCodes.CALL_PROTECTING ->
                new Call.Protecting(
                        /* next= */ in.readVa(),
                        /* last= */ in.readVa(),
                        /* clearing= */ in.readFlag(),
                        /* sawUntagged= */ in.readFlag());
            case TypeCodes.CALL_MOVING ->
                new Call.Moving(
                        /* from= */ in.readVa(),
                        /* len= */ in.readNumber(),
                        /* to= */ in.readVa(),
                        /* size= */ in.readNumber(),
                        /* next= */ in.readOptionalVa(),
                        /* back= */ in.readFlag());
            case TypeCodes.CALL_FORKING ->
                new Call.Forking(/* child= */ MmId.of(in.readNumber()), /* next= */ in.readVa());
            case TypeCodes.CALL_ZAPPING ->
                new Call.Zapping(
                        /* first= */ in.readVa(), /* last= */ in.readVa(), ZapReason.values()[in.readNibble()]);
            case TypeCodes.CALL_COLLAPSING ->
                new Call.Collapsing(
                        in.readVa(), /* order= */ in.readNibble(), in.readPfn(), /* copied= */ in.readFlag());
            case TypeCodes.CALL_COPYING ->
                new Call.Copying(
                        in.readVa(), /* from= */ in.readPfn(), /* to= */ in.readPfn(), /* unshare= */ in.readFlag());
            case TypeCodes.CALL_POKING -> new Call.Poking(in.readPfn());
            case TypeCodes.CALL_INSTALLING -> new Call.Installing(in.readVa(), in.readSlot(), in.readPfn());
            default -> throw new IllegalStateException("unknown type of call");
        };
    }
}
