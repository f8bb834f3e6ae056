package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.litmus.plan.Choosing;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.run.CallInProgress;
import dev.pagetwin.checker.model.twin.ValueText;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Gives a name that a step shares with a call the meaning of the call: its page faults, the step, and the steps that finish it. */
final class WholeCalls {
    private WholeCalls() {}

    /** The call with this name, or null. */
    static @Nullable CallType named(String name) {
        return Stream.of(CallType.values())
                .filter(type -> type.text().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Whether a possible step leaves its call unfinished. */
    static boolean onlyBegins(Op op, Machine before) {
        return Finishing.unfinished(op.apply(before).machine()).size()
                > Finishing.unfinished(before).size();
    }

    /** The call with the name and the arguments of {@code op}. Null if it cannot end now, or is not what {@code op} says. */
    static @Nullable CallInProgress of(Op op, Machine start, Choosing choosing) {
        Call call = asCall(op);
        if (call == null || !start.bounds().inRange(Va.of(call.va()), call.len())) {
            return null;
        }
        CallInProgress trial = CallInProgress.on(start.bounds(), call, choosing);
        PlanMove last = trial.finishFrom(start);
        boolean hasNothingToDo = trial.steps().isEmpty() && op.guard(start) == null;
        boolean doesTheStep = last != null
                && !last.leavesModel()
                && (hasNothingToDo || trial.steps().contains(op));
        return doesTheStep ? CallInProgress.on(start.bounds(), call, choosing) : null;
    }

    /** Returns null for a step that names a frame, which no call can. */
    private static @Nullable Call asCall(Op op) {
        OpKind kind = Ops.kindOf(op);
        Call call = Call.of(CallType.named(kind.name()));
        for (OpKind.Arg ofStep : kind.args()) {
            if (ofStep.type() == Pfn.class) {
                return null;
            }
            for (Arg ofCall : call.type().args()) {
                if (ofCall.text().equals(ofStep.name())) {
                    call = with(call, ofCall, ofStep.of(op));
                }
            }
        }
        if (op instanceof Mremap remap) {
            int growth = remap.size() - remap.len();
            return call.with(growth < 0 ? Arg.SHRINK : Arg.GROW, Math.abs(growth));
        }
        return call;
    }

    private static Call with(Call call, Arg arg, @Nullable Object value) {
        if (value instanceof Id id) {
            return call.with(arg, id.index());
        }
        if (value instanceof Integer number) {
            return call.with(arg, number);
        }
        // A call resizes in place if its destination is its source.
        return value == null ? call.with(arg, call.va()) : call.with(arg, ValueText.text(value));
    }
}
