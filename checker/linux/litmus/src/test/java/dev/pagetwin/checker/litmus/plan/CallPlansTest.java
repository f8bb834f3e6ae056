package dev.pagetwin.checker.litmus.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallPlansTest {
    private static final CallPlans PLANS = new CallPlans(FolioSizes.SMALL, List.of(0));
    private static final KernelChoices EVERY_POLICY = KernelChoices.everyPolicy(_ -> true);

    private Machine machine = Machine.boot(new Bounds(3, 4, 8, 2, 2, 16, 16, Profile.DEFAULT).withOffsets(2));

    private PlanMove firstMove(Plan plan) {
        return plan.nextMoves(machine, EVERY_POLICY).stream()
                .filter(move -> !move.isUnsupported())
                .findFirst()
                .orElseThrow();
    }

    /** Makes a call with the first of all choices, and returns its operations. */
    private List<Op> make(String call) {
        return make(Call.parse(call));
    }

    private List<Op> make(Call call) {
        List<Op> ops = new ArrayList<>();
        PlanMove move = firstMove(PLANS.of(call));
        while (move.op() != null) {
            ops.add(move.op());
            machine = move.op().step(machine).machine();
            move = firstMove(move.remainingPlan());
        }
        return ops;
    }

    @Test
    void bothDirectionsOfTheTableAgree() {
        Stream.of("mmap len=2 mte=yes", "pin", "fork child=B", "store va=1 data=1")
                .forEach(this::make);
        Machine start = machine;
        for (OpKind kind : Ops.KINDS) {
            List<Op> withCall = kind.all(start.bounds()).stream()
                    .filter(op -> OpCalls.of(op) != null)
                    .toList();
            if (!withCall.isEmpty()) {
                assertThat(takenByOwnCall(withCall, start))
                        .as("the plan in CallPlans takes %s for the call that OpCalls names", kind)
                        .isNotEmpty();
            }
        }
    }

    /**
     * Makes the call of each enabled operation. The plan may leave out one that changes nothing, but takes no other
     * instead.
     */
    private List<Op> takenByOwnCall(List<Op> ops, Machine start) {
        List<Op> taken = new ArrayList<>();
        for (Op op : ops) {
            if (op.guard(start) == null) {
                machine = start;
                List<Op> steps = make(OpCalls.of(op));
                steps.removeIf(step -> OpCalls.of(step) == null);
                assertThat(steps).isIn(List.of(), List.of(op));
                taken.addAll(steps);
            }
        }
        return taken;
    }

    @Test
    void policyMayPassAFolioOver() {
        Stream.of("mmap", "store data=1").forEach(this::make);

        assertThat(PLANS.of(Call.parse("madvise.pageout")).nextMoves(machine, EVERY_POLICY))
                .extracting(PlanMove::op)
                .containsExactly(new Reclaim.AddToSwap(Pfn.of(0), SlotId.of(0)), null);
    }

    @Test
    void aFaultWaitsForTheCallInProgress() {
        Stream.of("mmap len=2", "store data=1").forEach(this::make);
        machine = new Munmap(MmId.of(0), Va.of(0), 2).step(machine).machine();

        assertThat(PLANS.of(Call.parse("load va=1")).nextMoves(machine, EVERY_POLICY))
                .singleElement()
                .matches(PlanMove::isWaiting);
    }
}
