package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Collapse;
import dev.pagetwin.spec.op.Large;
import dev.pagetwin.spec.op.LargeSwapIn;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Pageout;
import dev.pagetwin.spec.op.Pmd;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.plan.CallPlans;
import dev.pagetwin.spec.plan.FolioSizes;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.stream.IntStream;

/** The settings that calls change, and that the model's state lacks. A run goes on until such a setting would matter. */
final class GuestSettings {
    private final Call setup;
    private CallPlans plans;
    private int swapDevice;
    private boolean largeShmem;
    private boolean noHugePages;

    GuestSettings(Program program) {
        setup = program.setup();
        plans = new CallPlans(
                FolioSizes.of(setup),
                IntStream.of(Answer.writtenGranules(program)).boxed().toList());
        swapDevice = setup.get(Arg.SWAP);
        largeShmem = setup.has(Arg.ORDER);
    }

    CallPlans plans() {
        return plans;
    }

    void update(Call call) {
        switch (call.type()) {
            case THP -> {
                plans = new CallPlans(FolioSizes.of(call), plans.shownGranules());
                largeShmem = call.has(Arg.ORDER);
            }
            case SWAPOFF -> swapDevice = call.get(Arg.SWAP);
            case NOHUGEPAGE -> noHugePages = true;
            default -> {}
        }
    }

    /** Ends the case if Linux would not take this operation. */
    void check(Op op, Machine m) throws ModelLacks {
        if (largeShmem && op instanceof Shmem.Add) {
            throw new ModelLacks("large shmem folios");
        }
        if (swapDevice != setup.get(Arg.SWAP) && (op instanceof Reclaim.AddToSwap || op instanceof Pageout.Writepage)) {
            throw new ModelLacks("a change of the swap device; write swapoff swap=" + setup.word(Arg.SWAP));
        }
        if (op instanceof Large.Fault
                || op instanceof Pmd.Fault
                || op instanceof LargeSwapIn.Read
                || op instanceof Collapse) {
            if (noHugePages) {
                throw new ModelLacks("faults and collapses after madvise.nohugepage");
            }
            if (m.bounds().slots() == 1) {
                throw new ModelLacks("large folios with setup swap=one-slot");
            }
        }
    }
}
