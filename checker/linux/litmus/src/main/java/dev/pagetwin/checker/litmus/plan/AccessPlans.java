package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.forEachIn;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Builds the {@link Plan} of a call that reads or writes data or tags. */
record AccessPlans(Call call, PageRange range, FolioSizes sizes) {
    /** In these calls the kernel makes the access, and returns an error in place of a signal. */
    private static final Set<CallType> KERNEL_ACCESSES = EnumSet.of(
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.DIRECT_READ,
            CallType.DIRECT_WRITE,
            CallType.PTRACE_PEEK,
            CallType.PTRACE_POKE);

    private static final Plan REPORT_NO_SIGNAL = report(Remark.Kind.SIGNAL, "none");

    Plan read(List<Integer> granules) {
        return range.forEachPage(va -> forEachIn(granules, granule -> readGranule(va, granule)));
    }

    /** A load of data, and then an {@code ldg}. Each may fault. */
    private Plan readGranule(Va va, int granule) {
        Plan noData = report(Remark.Kind.DATA, Remark.NOTHING);
        Plan noTag = report(Remark.Kind.TAG, Remark.NOTHING);
        FaultPlans faults = readFaults(va);
        // A granule reports only one signal, that of the data's load. A refused ldg only lacks its tag.
        Plan readTag = faults.thenAccess(loadTag(va, granule), _ -> noTag);
        return faults.thenAccess(
                sequence(loadData(va), readTag), signalName -> sequence(reportSignal(signalName), noData, noTag));
    }

    Plan load() {
        return readFaults(range.va()).thenAccess(loadData(range.va()), reportSignalWithoutValue(Remark.Kind.DATA));
    }

    /** A load by the kernel through a read-only pin ({@code pin_user_pages}). An anonymous page must be exclusive. */
    Plan pinnedLoad() {
        FaultPlans faults = readFaults(range.va());
        return faults.thenAccess(sequence(faults.unshare(), load()), reportSignalWithoutValue(Remark.Kind.DATA));
    }

    Plan ldg() {
        return readFaults(range.va())
                .thenAccess(
                        sequence(REPORT_NO_SIGNAL, loadTag(range.va(), call.get(Arg.GRANULE))),
                        reportSignalWithoutValue(Remark.Kind.TAG));
    }

    /** A load through a tagged pointer, with a tag check fault if its tag is not the granule's. */
    Plan checkedLoad() {
        Op ldg = new Ldg(range.mm(), range.va(), call.get(Arg.GRANULE));
        // Machines are immutable, so apply() only looks at the granule's tag. runOpIfPossible() does the real load.
        Predicate<Machine> isTagMismatch =
                m -> ldg.apply(m).result() instanceof Result.Value tag && tag.value() != call.get(Arg.TAG);
        Plan reportTagCheck = when(isTagMismatch, reportSignal("SEGV_MTESERR"), REPORT_NO_SIGNAL);
        return readFaults(range.va()).thenAccess(sequence(reportTagCheck, runOpIfPossible(ldg)), this::reportSignal);
    }

    /** {@code PTRACE_PEEKMTETAGS}. */
    Plan ptracePeekTag() {
        Op peek = new Ptrace.Peek(range.mm(), range.va(), call.get(Arg.GRANULE));
        Plan access = sequence(REPORT_NO_SIGNAL, runAndReportValue(Remark.Kind.TAG, peek));
        return readFaults(range.va()).thenAccess(access, reportSignalWithoutValue(Remark.Kind.TAG));
    }

    private Plan loadData(Va va) {
        return sequence(
                REPORT_NO_SIGNAL, runAndReportValue(Remark.Kind.DATA, new Load(range.mm(), va)), setAccessFlag(va));
    }

    /** Without {@code PROT_MTE} every tag reads as 0. */
    private Plan loadTag(Va va, int granule) {
        Plan readTag = runAndReportValue(Remark.Kind.TAG, new Ldg(range.mm(), va, granule));
        // The model rejects Ldg on a page without PROT_MTE.
        Plan readZero = report(Remark.Kind.TAG, 0);
        return sequence(firstThatCanRun(readTag, readZero), setAccessFlag(va));
    }

    private static Plan runAndReportValue(Remark.Kind kind, Op op) {
        return withState(m -> {
            // Applying the operation only previews its result, since machines are immutable.
            Plan reportValue =
                    op.apply(m).result() instanceof Result.Value read ? report(kind, read.value()) : DO_NOTHING;
            return sequence(reportValue, runOp(op));
        });
    }

    private Plan setAccessFlag(Va va) {
        return when(
                m -> m.mm(range.mm()).ptes().get(va) instanceof Pte.Present pte && pte.age() != AccessFlag.YOUNG,
                runOpIfPossible(new Age.Touch(range.mm(), va)));
    }

    Plan store() {
        return range.forEachPage(va -> {
            Plan store = runOp(new Store(range.mm(), va, dataWritten(va)));
            return writeFaults(va).thenAccess(sequence(REPORT_NO_SIGNAL, store), this::reportSignal);
        });
    }

    /** A write by the kernel, through {@code get_user_pages}. */
    Plan kernelStore() {
        // The write needs the folio lock, so it waits while another task holds that.
        Plan write = firstThatCanRun(runOp(new GupWrite(range.mm(), range.va(), dataWritten(range.va()))), WAIT);
        return writeFaults(range.va()).thenAccess(sequence(REPORT_NO_SIGNAL, write), this::reportSignal);
    }

    Plan stg() {
        return range.forEachPage(va -> storeTags(va, call.get(Arg.GRANULE)));
    }

    private Plan storeTags(Va va, int granule) {
        if (granule == call.get(Arg.GRANULE) + call.get(Arg.GRANULES)) {
            return REPORT_NO_SIGNAL;
        }
        Op stg = new Stg(range.mm(), va, granule, valueWritten(va, granule));
        // withState() delays the recursive call until this granule's tag has been stored.
        Plan storeRemainingTags = withState(_ -> storeTags(va, granule + 1));
        return writeFaults(va).thenAccess(sequence(runOpIfPossible(stg), storeRemainingTags), this::reportSignal);
    }

    private int valueWritten(Va va, int granule) {
        return call.valueWritten(va.index() - call.va(), granule);
    }

    /** The model keeps only one small number as the data of a whole page. */
    int dataWritten(Va va) {
        return CallPlans.dataValue(valueWritten(va, call.get(Arg.GRANULE)));
    }

    /** {@code PTRACE_POKEMTETAGS}. */
    Plan ptracePokeTag() {
        Op poke = new Ptrace.Poke(range.mm(), range.va(), call.get(Arg.GRANULE), call.get(Arg.TAG));
        Plan access = sequence(REPORT_NO_SIGNAL, runOp(poke), runOp(new Ptrace.Finish(range.mm())));
        // With a VMA, the poke was refused as not writable. Linux would force the write, but the model cannot.
        Predicate<Machine> hasVma = m -> m.mm(range.mm()).vmas().has(range.va());
        Function<String, Plan> onSignal = signalName ->
                when(hasVma, unsupported("ptrace.poke without write permission"), reportSignal(signalName));
        return writeFaults(range.va()).thenAccess(access, onSignal);
    }

    /** After a failed allocation the fault is taken again. */
    private FaultPlans faults(Va va, boolean write) {
        return new FaultPlans(range.mm(), va, write, sizes, /* afterFailedAllocation= */ DO_NOTHING);
    }

    private FaultPlans readFaults(Va va) {
        return faults(va, /* write= */ false);
    }

    private FaultPlans writeFaults(Va va) {
        return faults(va, /* write= */ true);
    }

    /** Reports a refused access: as a signal, or as an error if the kernel has made the access. */
    private Plan reportSignal(String signalName) {
        return report(Remark.Kind.SIGNAL, KERNEL_ACCESSES.contains(call.type()) ? "error" : signalName);
    }

    private Function<String, Plan> reportSignalWithoutValue(Remark.Kind kind) {
        return signalName -> sequence(reportSignal(signalName), report(kind, Remark.NOTHING));
    }
}
