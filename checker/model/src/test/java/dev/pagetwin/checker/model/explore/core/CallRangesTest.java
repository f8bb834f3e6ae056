package dev.pagetwin.checker.model.explore.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.explore.core.SwapExplainer.CallRanges;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A call may take core steps only in its range, and must leave no PTE of that range out. */
class CallRangesTest {
    private static final Bounds BOUNDS = new Bounds(3, 5, 1, 1, 1, 2, 1, Profile.DEFAULT);
    private static final MmId MM_A = MmId.of(0);
    private static final Pfn PAGE = Pfn.of(0);
    private static final Call ZAP_1_TO_2 = new Call.Zapping(Va.of(1), Va.of(2), ZapReason.DONTNEED);
    private static final Call FORK_TO_B = new Call.Forking(MmId.of(1), Va.of(0));
    /** Moves v1 to v4, and cuts v2 off. */
    private static final Call SHRINKING_MOVE = new Call.Moving(Va.of(1), 2, Va.of(4), 1);

    private static Stream<List<Object>> allowedArguments(Call call, String step) {
        return CoreSizes.swapSteps(BOUNDS).stream()
                .filter(candidate -> candidate.name().equals(step) && CallRanges.allows(call, candidate))
                .map(CoreStep::arguments)
                .filter(arguments -> ((Address) arguments.get(0)).mm().equals(MM_A));
    }

    private static List<Integer> allowedAddresses(Call call, String step) {
        return allowedArguments(call, step)
                .map(arguments -> ((Address) arguments.get(0)).va().index())
                .toList();
    }

    @Test
    void zapStaysInItsRange() {
        assertThat(allowedAddresses(ZAP_1_TO_2, "zap")).containsExactly(1, 2);
    }

    @Test
    void forkCopiesOnlyToItsChild() {
        assertThat(allowedArguments(FORK_TO_B, "fork").map(arguments -> arguments.get(1)))
                .containsOnly(MmId.of(1));
    }

    @Test
    void mremapMovesByItsDistanceAndZapsOnlyTheTailAndTheTarget() {
        assertThat(allowedArguments(SHRINKING_MOVE, "mremap"))
                .containsExactly(List.of(new Address(MM_A, Va.of(1)), Va.of(4)));
        assertThat(allowedAddresses(SHRINKING_MOVE, "zap")).containsExactly(2, 4);
    }

    @Test
    void aFaultStaysAtItsAddress() {
        Call swapIn = new Call.SwappingIn(Va.of(3), SlotId.of(0), PAGE, /* bypass= */ false);
        Call cow = new Call.Copying(Va.of(2), PAGE, PAGE, /* unshare= */ false);
        assertThat(allowedAddresses(swapIn, "swapIn")).containsExactly(3);
        assertThat(allowedAddresses(cow, "copyOnWrite")).containsExactly(2);
    }

    @Test
    void aCallThatLeavesAPteOutIsIncomplete() {
        TaggedSwap core = SwapStates.empty();
        core.fault(new Address(MM_A, Va.of(1)), PAGE);
        Machine withoutVma = Machine.boot(BOUNDS);
        Machine withVma = new Mmap(MM_A, Va.of(1), 1, Prot.RW, /* mte= */ true)
                .step(withoutVma)
                .machine();
        assertThat(CallRanges.hasReachedEveryPte(ZAP_1_TO_2, MM_A, withVma, core))
                .isFalse();
        assertThat(CallRanges.hasReachedEveryPte(FORK_TO_B, MM_A, withVma, core))
                .isFalse();
        assertThat(CallRanges.hasReachedEveryPte(SHRINKING_MOVE, MM_A, withoutVma, core))
                .isFalse();
        assertThat(CallRanges.hasReachedEveryPte(SHRINKING_MOVE, MM_A, withVma, core))
                .isTrue();
    }
}
