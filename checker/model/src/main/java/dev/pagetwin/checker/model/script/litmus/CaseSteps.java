package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps of one run, taken on both sides of a twin until they diverge. */
final class CaseSteps {
    /** On a larger machine, such as one for a THP, the whole states are compared only after each call. */
    private static final int MOST_ENTRIES_COMPARED = 1000;

    private static final int MOST_STEPS = 200_000;

    private final Twin twin;
    private final boolean brief;
    private final List<Op> ops = new ArrayList<>();
    private @Nullable Divergence divergence;
    private int stepsOfCalls;

    CaseSteps(Twin twin) {
        this.twin = twin;
        this.brief = ModelSize.entries(twin.machine().bounds()) > MOST_ENTRIES_COMPARED;
    }

    Twin twin() {
        return twin;
    }

    Machine machine() {
        return twin.machine();
    }

    int count() {
        return ops.size();
    }

    boolean hasTaken(Class<? extends Op> type) {
        return ops.stream().anyMatch(type::isInstance);
    }

    void startEnding() {
        stepsOfCalls = ops.size();
    }

    /** The steps before the ending of the run. */
    List<Op> ofCalls() {
        return List.copyOf(ops.subList(0, stepsOfCalls));
    }

    boolean hasDiverged() {
        return divergence != null;
    }

    CaseResult.@Nullable FailedRun failure() {
        Divergence found = divergence;
        return found == null ? null : new CaseResult.FailedRun(machine().bounds(), List.copyOf(ops), found);
    }

    /** Does nothing after a divergence. */
    void take(Op op) throws ModelLacks {
        if (ops.size() == MOST_STEPS) {
            throw new ModelLacks("runs of more than " + MOST_STEPS + " steps");
        }
        if (divergence == null) {
            ops.add(op);
            divergence = brief ? twin.stepBriefly(op) : twin.stepAndCompare(op);
        }
    }

    void endCall() {
        if (brief && divergence == null) {
            divergence = twin.compareNow();
        }
    }
}
