package dev.pagetwin.spec.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Munmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallPlansTest {
    private static final CallPlans PLANS = new CallPlans(FolioSizes.SMALL, List.of(0));
    private static final Choosing EVERY_POLICY = Choosing.everyPolicy(op -> true);

    private Machine machine = Machine.boot(new Bounds(3, 4, 8, 2, 2, 16, 16, Profile.DEFAULT).withOffsets(2));

    private Move firstMove(Plan plan) {
        return plan.next(machine, EVERY_POLICY).stream()
                .filter(move -> !move.leavesModel())
                .findFirst()
                .orElseThrow();
    }

    /** Makes a call with the first of all choices, and returns its operations. */
    private List<Op> make(String call) {
        List<Op> ops = new ArrayList<>();
        Move move = firstMove(PLANS.of(Call.parse(call)));
        while (move.op() != null) {
            ops.add(move.op());
            machine = move.op().step(machine).machine();
            move = firstMove(move.rest());
        }
        return ops;
    }

    @ParameterizedTest
    @CsvSource({
        "load va=1",
        "ldg granule=1",
        "store va=1 data=3",
        "stg mm=B granule=1 tag=5",
        "ptrace.peek granule=1",
        "ptrace.poke granule=1 tag=2",
        "dma data=4",
        "mmap va=2 len=2 prot=ro mte=yes",
        "mmap va=2 map=shared off=1",
        "munmap len=2",
        "mprotect va=1 prot=none",
        "madvise.dontneed len=2",
        "madvise.wipeonfork va=1",
        "mlock len=2",
        "munlock va=1",
        "madvise.free va=1",
        "fork mm=B child=C",
        "exit mm=B"
    })
    void bothDirectionsOfTheTableAgree(String call) {
        Stream.of("mmap len=2 mte=yes", "pin", "fork child=B").forEach(this::make);

        assertThat(make(call).stream().map(OpCalls::of).filter(Objects::nonNull))
                .containsExactly(Call.parse(call));
    }

    @Test
    void policyMayPassAFolioOver() {
        Stream.of("mmap", "store data=1").forEach(this::make);

        assertThat(PLANS.of(Call.parse("madvise.pageout")).next(machine, EVERY_POLICY))
                .extracting(Move::op)
                .containsExactly(new Reclaim.AddToSwap(Pfn.of(0), SlotId.of(0)), null);
    }

    @Test
    void aFaultWaitsForTheCallInProgress() {
        Stream.of("mmap len=2", "store data=1").forEach(this::make);
        machine = new Munmap(MmId.of(0), Va.of(0), 2).step(machine).machine();

        assertThat(PLANS.of(Call.parse("load va=1")).next(machine, EVERY_POLICY))
                .singleElement()
                .matches(Move::waits);
    }
}
