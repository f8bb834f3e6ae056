package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** Cuts a program down to the calls that can have affected a failure. */
public final class ProgramSlice {
    private ProgramSlice() {}

    /** The program up to the end of the step that has this call, counted from 1. */
    public static Program through(Program program, int call) {
        List<Call> kept = new ArrayList<>();
        for (Step step : program.steps()) {
            if (kept.size() < call) {
                kept.addAll(step.calls());
            }
        }
        return new Program(program.setup(), kept);
    }

    /**
     * Keeps the steps that have no address, or touch these pages in any process. It goes backwards, so that a moved
     * page is followed to its earlier address.
     */
    public static Program of(Program program, Range pages) {
        BitSet relevant = new BitSet();
        relevant.set(pages.va(), pages.end());
        List<Step> steps = program.steps();
        List<Call> kept = new ArrayList<>();
        for (int i = steps.size() - 1; i >= 0; i--) {
            boolean touches = false;
            for (Call call : steps.get(i).calls()) {
                if (call.type().takes(Arg.TO)) {
                    // Where the destination of a move is relevant, so is the source.
                    relevant.get(call.get(Arg.TO), call.destination().end()).stream()
                            .forEach(offset -> relevant.set(call.va() + offset));
                }
                touches |= !call.type().takes(Arg.VA)
                        || !relevant.get(call.va(), call.range().end()).isEmpty();
            }
            if (touches) {
                kept.addAll(0, steps.get(i).calls());
            }
        }
        return new Program(program.setup(), kept).withoutUndefinedCalls();
    }
}
