package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Teardown;
import dev.pagetwin.spec.plan.CallPlans;
import dev.pagetwin.spec.plan.Choosing;
import dev.pagetwin.spec.plan.Move;
import dev.pagetwin.spec.plan.Plan;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/**
 * Ends a run by reading every page back and freeing everything. A design may hold tags anywhere while a page is in transit, so
 * many losses show only when it is mapped again, and leaks only when swap is empty.
 */
record CaseEnding(CaseSteps steps, CallPlans plans, Choosing choosing) {
    void run() throws ModelLacks {
        steps.startEnding();
        List<MmId> processes = steps.machine().mms().keys();
        for (MmId mm : processes) {
            make(call(CallType.UNPIN, mm));
        }
        for (MmId mm : processes) {
            for (Va va : steps.machine().mm(mm).vmas().keys()) {
                readBack(mm, va);
            }
        }
        // The last process stays, without any memory.
        for (MmId mm : processes) {
            make(call(CallType.EXIT, mm));
        }
        MmId last = processes.get(processes.size() - 1);
        readFileBack(last);
        for (Op op = Teardown.next(steps.machine());
                op != null && !steps.hasDiverged();
                op = Teardown.next(steps.machine())) {
            steps.take(op);
        }
        reuseTagStorage(last);
        steps.endCall();
    }

    /** Where states are compared, those have the tags of every page that is accessible already. */
    private void readBack(MmId mm, Va va) throws ModelLacks {
        Mm space = steps.machine().mm(mm);
        Pte.Mapped pte = space.mapped(va);
        boolean compared = pte != null && pte.prot().readable() && steps.twin().comparison() != Compare.RESULTS;
        if (compared || !space.ptes().has(va)) {
            return;
        }
        if (!space.vmas().at(va).prot().readable()) {
            make(call(CallType.MPROTECT, mm).with(Arg.VA, va.index()));
        }
        make(call(CallType.READ, mm).with(Arg.VA, va.index()));
    }

    private void readFileBack(MmId mm) throws ModelLacks {
        for (Offset offset : steps.machine().file().entries().keys()) {
            boolean tagged = !steps.machine().file().ghost().at(offset).tags().isZero();
            make(call(CallType.MMAP, mm)
                    .with(Arg.MAP, "shared")
                    .with(Arg.OFF, offset.index())
                    .with(Arg.MTE, tagged));
            make(call(CallType.READ, mm));
            make(call(CallType.MUNMAP, mm));
        }
    }

    /** A design may keep idle blocks of tag storage. It must give each of them up when data needs it. */
    private void reuseTagStorage(MmId mm) throws ModelLacks {
        for (Region region : steps.machine().bounds().regions()) {
            for (int offset = 0; offset < region.tagPages(); offset += region.blockPages()) {
                make(call(CallType.MMAP, mm));
                steps.take(new Fault(mm, Va.of(0), /* write= */ true, Pfn.of(region.tagStart() + offset)));
                make(call(CallType.MUNMAP, mm));
            }
        }
    }

    private static Call call(CallType type, MmId mm) {
        return Call.of(type).with(Arg.MM, mm.index());
    }

    private void make(Call call) throws ModelLacks {
        Plan plan = plans.of(call);
        while (!steps.hasDiverged()) {
            List<Move> moves = plan.next(steps.machine(), choosing);
            if (moves.isEmpty() || moves.get(0).waits() || moves.get(0).leavesModel()) {
                throw new ModelLacks("a way to end the run with " + call);
            }
            Op op = moves.get(0).op();
            if (op == null) {
                return;
            }
            steps.take(op);
            plan = moves.get(0).rest();
        }
    }
}
