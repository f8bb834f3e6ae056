package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** The part of a program that can have affected some pages, as far as its addresses tell. */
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
     * The program without the steps that touch neither these pages, in any process, nor pages that were moved there.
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
                    relevant.get(call.get(Arg.TO), call.destination().end()).stream()
                            .forEach(at -> relevant.set(call.va() + at));
                }
                touches |= !call.type().takes(Arg.VA)
                        || !relevant.get(call.va(), call.range().end()).isEmpty();
            }
            if (touches) {
                kept.addAll(0, steps.get(i).calls());
            }
        }
        return new Program(program.setup(), kept).defined();
    }
}
