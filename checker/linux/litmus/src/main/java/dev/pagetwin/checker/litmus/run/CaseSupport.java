package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.spec.Bounds;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Rejects settings and combinations of calls that the model cannot run, before any run starts. */
final class CaseSupport {
    /** The number of CPUs does not matter, since the model tries every interleaving. */
    private static final Set<Arg> SUPPORTED_SETTINGS =
            EnumSet.of(Arg.PAGES, Arg.ORDER, Arg.SMALLER, Arg.SWAP, Arg.CPUS, Arg.READAHEAD, Arg.SETTLED);

    private static final Set<String> SWAP_DEVICES = Set.of("zram", "brd", "loop", "file", "one-slot");

    private CaseSupport() {}

    static void requireSupported(Litmus.Case testCase) throws UnsupportedByModel {
        Program program = testCase.program();
        Call setup = program.setup();
        for (Arg arg : setup.type().args()) {
            require(SUPPORTED_SETTINGS.contains(arg) || !setup.has(arg), setup, arg);
        }
        require(SWAP_DEVICES.contains(setup.valueText(Arg.SWAP)), setup, Arg.SWAP);
        require(setup.get(Arg.ORDER) <= Bounds.MAX_ORDER, setup, Arg.ORDER);
        for (int i = 0; i < program.calls().size(); i++) {
            Call call = program.calls().get(i);
            String unsupportedPart = CallPlans.unsupportedPartOf(call);
            if (unsupportedPart != null) {
                throw new UnsupportedByModel(unsupportedPart);
            }
            require(call.get(Arg.ORDER) <= Bounds.MAX_ORDER, call, Arg.ORDER);
            // The model has no nth allocation and no time, so it supports only fail-nth=* and delay=*.
            boolean hasFixedFailure = call.has(Arg.FAIL_NTH) && i != testCase.sweptFailureCall();
            require(!hasFixedFailure, call, Arg.FAIL_NTH, "; write fail-nth=*");
            boolean hasFixedDelay = call.has(Arg.DELAY) && i != testCase.sweptDelayCall();
            require(!hasFixedDelay, call, Arg.DELAY, "; write delay=*");
        }
        for (Step step : program.steps()) {
            checkExit(step.calls());
        }
        checkKsm(program.calls());
    }

    private static void require(boolean isSupported, Call call, Arg arg) throws UnsupportedByModel {
        require(isSupported, call, arg, /* advice= */ "");
    }

    private static void require(boolean isSupported, Call call, Arg arg, String advice) throws UnsupportedByModel {
        if (!isSupported) {
            throw new UnsupportedByModel(call.type().text() + " " + arg.text() + "=" + call.valueText(arg) + advice);
        }
    }

    /** Rejects a race between an exit and another call of the same process. */
    private static void checkExit(List<Call> race) throws UnsupportedByModel {
        Call first = race.get(0);
        for (Call other : race.subList(1, race.size())) {
            if (other.mm() == first.mm() && (first.type() == CallType.EXIT || other.type() == CallType.EXIT)) {
                throw new UnsupportedByModel("an exit during another call of its process");
            }
        }
    }

    /**
     * In the model, {@code ksm} scans only its own range. Linux's ksmd also scans those of earlier calls, even after
     * fork or mremap. So all {@code ksm} calls must name one range, with neither between them.
     */
    private static void checkKsm(List<Call> calls) throws UnsupportedByModel {
        Call earlierKsm = null;
        boolean hasForkOrMremapSinceKsm = false;
        for (Call call : calls) {
            if (call.type() == CallType.KSM) {
                if (earlierKsm != null
                        && (hasForkOrMremapSinceKsm || !earlierKsm.range().equals(call.range()))) {
                    throw new UnsupportedByModel("ksm on more than one range");
                }
                earlierKsm = call;
            }
            if (earlierKsm != null && (call.type() == CallType.FORK || call.type() == CallType.MREMAP)) {
                hasForkOrMremapSinceKsm = true;
            }
        }
    }
}
