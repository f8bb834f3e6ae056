package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.Set;

/** Draws one call of a random program. The specification may not define its result in the current state. */
record CallGenerator(Memory memory, ProgramShape shape, Capabilities kernel, Dice dice) {
    private static final Set<Arg> NOT_DRAWN = Set.of(
            Arg.MM,
            Arg.VA,
            Arg.LEN,
            Arg.SHRINK,
            Arg.BEYOND,
            Arg.WAIT,
            Arg.FAIL_NTH,
            Arg.ERROR,
            Arg.VA_TAG,
            Arg.TO_TAG,
            Arg.RACE,
            Arg.KILL,
            Arg.DELAY,
            Arg.RESUME,
            Arg.RESUME_FLUSH);

    Call near(CallType type, Range previous) {
        Range range = ranges().drawNear(type, previous);
        boolean undoesEarlierCall = CallTable.row(type).has(CallRow.Flag.UNDOES);
        boolean isSystemCallOnRange = !type.isMemoryAccess() && type.takes(Arg.LEN);
        boolean usesWholeVma = isSystemCallOnRange && dice.oneIn(undoesEarlierCall ? 2 : 8);
        return drawCallOn(type, usesWholeVma ? wholeVma(defaultCallOn(type, range)) : range);
    }

    Call drawCallOn(CallType type, Range range) {
        ArgumentGenerator arguments = new ArgumentGenerator(memory, shape, kernel, dice, ranges());
        Call call = defaultCallOn(type, range);
        for (Arg arg : type.args()) {
            if (!NOT_DRAWN.contains(arg)) {
                call = call.with(arg, arguments.draw(arg, call, range));
            }
        }
        // Only shared and private mappings are of a file, and so have an offset.
        if (type == CallType.MMAP && !call.is(Arg.MAP, "shared") && !call.is(Arg.MAP, "private")) {
            call = call.with(Arg.OFF, 0);
        }
        // Neither device memory nor a file on a disk can have PROT_MTE.
        boolean untaggableBacking =
                call.has(Arg.DEVICE) || (call.has(Arg.MAP) && memory.setup().has(Arg.FILE));
        // Also drop PROT_MTE if the kernel does not support the call as it is, since MTE may be the missing feature.
        if (untaggableBacking || kernel.missingFeatureFor(memory.setup(), call) != null) {
            return call.with(Arg.MTE, false);
        }
        return call;
    }

    Range wholeVma(Call call) {
        return ranges().wholeVma(call);
    }

    static Call defaultCallOn(CallType type, Range range) {
        return AddressSpace.callOnRange(Call.of(type), range);
    }

    private RangeGenerator ranges() {
        return new RangeGenerator(memory, shape, dice);
    }
}
