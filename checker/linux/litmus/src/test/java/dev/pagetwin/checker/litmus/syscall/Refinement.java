package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.Observation.Access;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.state.Call.Installing;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * A state of the step-level machine, and the oracle that has judged the steps that led to it.
 *
 * <p>Accesses may run between the steps of a call, so a call is linearized page by page: it takes effect on a page when
 * the old PTE is gone or changed. Kernel steps make no call. The machine's ghost state is never used.
 *
 * @param pending the pages on which calls in progress have not taken effect yet, as one call each
 */
record Refinement(Machine machine, SyscallOracle oracle, List<Call> pending) {
    static Refinement boot(Bounds bounds) {
        Call setup = Call.of(CallType.SETUP).with(Arg.PAGES, Math.max(bounds.vas(), bounds.offsets()));
        return new Refinement(Machine.boot(bounds), SyscallOracle.initial(setup), List.of());
    }

    /** Judges one step, and reports the type of each call that the oracle accepts. */
    Refinement after(Op op, Outcome outcome, Consumer<CallType> reached) throws Violation {
        List<Call> calls = new ArrayList<>(pending);
        if (outcome.result() instanceof Result.Failed) {
            Linearization.undo(op, machine, calls);
        } else {
            calls.addAll(Linearization.calls(op, machine));
        }
        List<Call> waiting = new ArrayList<>();
        List<Call> ready = new ArrayList<>();
        calls.forEach(call -> (waits(call, outcome.machine()) ? waiting : ready).add(call));
        SyscallOracle next = oracle;
        for (Call call : merged(ready)) {
            int value = outcome.result() instanceof Result.Value read ? read.value() : 0;
            Content.Field field = op instanceof Load ? Content.Field.DATA : Content.Field.TAG;
            next = judge(next, call, Content.ZERO.with(field, call.get(Arg.GRANULE), 1, _ -> value));
            reached.accept(call.type());
        }
        waiting.sort(Comparator.comparingInt(Call::mm));
        return new Refinement(outcome.machine(), next, List.copyOf(waiting));
    }

    /** Whether the linearization point of a call on one page is still to come. */
    private static boolean waits(Call call, Machine m) {
        Mm mm = m.mms().get(MmId.of(call.mm()));
        if (mm == null || mm.call() == null) {
            return false;
        }
        Va va = Va.of(call.va());
        boolean clearing = mm.call() instanceof Moving move && move.next() == null;
        return switch (call.type()) {
            case EXIT -> true;
            case MUNMAP, DONTNEED -> mm.ptes().has(va);
            case MREMAP -> clearing || mm.ptes().has(va);
            case MPROTECT ->
                mm.call() instanceof Protecting walk
                        && walk.next().index() <= call.va()
                        && mm.mapped(va) != null
                        && (mm.mapped(va).prot() != mm.vmas().at(va).prot()
                                || mm.mapped(va).tagged() != mm.vmas().at(va).mte());
            default -> false;
        };
    }

    /** Neighbouring pages that take effect in the same step are one call on a range. */
    private static List<Call> merged(List<Call> calls) {
        List<Call> merged = new ArrayList<>();
        for (Call call : calls) {
            Call last = merged.isEmpty() ? null : merged.getLast();
            if (last != null
                    && last.type().takes(Arg.LEN)
                    && Linearization.page(last, last.len()).equals(call.with(Arg.GROW, 0))) {
                merged.set(merged.size() - 1, last.with(Arg.LEN, last.len() + 1).with(Arg.GROW, call.get(Arg.GROW)));
            } else {
                merged.add(call);
            }
        }
        return merged;
    }

    private static SyscallOracle judge(SyscallOracle oracle, Call call, Content read) throws Violation {
        // The machine's pins and ptrace reads are more general: several pins at once, and any protection.
        return switch (call.type()) {
            case DMA ->
                accept(
                        unprotected(oracle, call.withType(CallType.PIN), read),
                        read,
                        call,
                        call.withType(CallType.UNPIN));
            case PTRACE_PEEK -> unprotected(oracle, call, read);
            default -> accept(oracle, read, call);
        };
    }

    private static SyscallOracle unprotected(SyscallOracle oracle, Call call, Content read) throws Violation {
        Call open = call.withType(CallType.MPROTECT);
        Vma vma = oracle.memory().vma(call.mm(), call.va());
        String prot;
        if (vma.has(Flag.WRITE)) {
            prot = "rw";
        } else if (vma.has(Flag.READ)) {
            prot = "ro";
        } else {
            prot = "none";
        }
        return accept(oracle, read, open, call, open.with(Arg.PROT, prot));
    }

    private static SyscallOracle accept(SyscallOracle before, Content read, Call... calls) throws Violation {
        SyscallOracle oracle = before;
        for (Call call : calls) {
            if (!oracle.memory().defines(call)) {
                throw new AssertionError("undefined call: " + call);
            }
            oracle = oracle.after(new Step(call), List.of(new Observation(0, List.of(new Access(Fault.NONE, read)))));
        }
        return oracle;
    }

    /** Checks what each page would read, and that both levels have the same processes and, between calls, VMAs. */
    void check() throws Violation {
        for (MmId mm : machine.bounds().mmIds()) {
            if (machine.alive(mm) != oracle.memory().isAlive(mm.index())) {
                throw new AssertionError("process " + mm + " exists on one level only");
            }
        }
        for (MmId mm : machine.mms().keys()) {
            for (Va va : machine.bounds().vaIds()) {
                Vma vma = oracle.memory().vma(mm.index(), va.index());
                if (machine.mm(mm).call() == null && !vma.equals(vma(mm, va))) {
                    throw new AssertionError("found " + vma(mm, va) + ", expected " + vma);
                }
                boolean uncopied =
                        machine.beingForked(mm) && !machine.mm(mm).ptes().has(va);
                Call read = Linearization.call(CallType.READ, mm, va);
                if (vma.has(Flag.READ) && !uncopied) {
                    accept(oracle, content(mm, va, vma), read);
                } else if (vma.mapped() && !uncopied) {
                    unprotected(oracle, read, content(mm, va, vma));
                }
            }
        }
    }

    private Vma vma(MmId mm, Va va) {
        var vma = machine.mm(mm).vmas().get(va);
        if (vma == null) {
            return Vma.HOLE;
        }
        return (vma.shared() ? new Vma(Vma.Backing.SHARED, vma.offset().index(), 0) : new Vma(Vma.Backing.ANON, 0, 0))
                .with(Flag.READ, vma.prot().readable())
                .with(Flag.WRITE, vma.prot().writable())
                .with(Flag.MTE, vma.mte())
                .with(Flag.LOCKED, vma.locked())
                .with(Flag.DONTFORK, vma.dontCopy())
                .with(Flag.WIPEONFORK, vma.wipeOnFork());
    }

    /** Reads a page's content from its page frame or swap slot. The machine's one data value stands in granule 0. */
    private Content content(MmId id, Va va, Vma vma) {
        Mm mm = machine.mm(id);
        Pfn frame = mm.migration(va) == null ? mm.page(va) : machine.migrationTarget(mm.page(va));
        SlotId slot = mm.swap(va) == null ? null : mm.swap(va).slot();
        if (mm.call() instanceof Installing fault && fault.va().equals(va)) {
            frame = fault.page();
        } else if (frame == null && vma.shared()) {
            frame = machine.file().resident(Offset.of(vma.offset()));
            slot = machine.file().swapped(Offset.of(vma.offset()));
        }
        if (slot != null) {
            frame = machine.cachedAt(slot);
        }
        var saved = slot == null
                ? machine.blank()
                : machine.tagStore()
                        .restore(
                                slot,
                                machine.blank().withData(machine.slot(slot).data()));
        var page = frame == null ? saved : machine.page(frame);
        Tags tags = (page.tagged() ? page : saved).tags();
        return Content.ZERO
                .with(Content.Field.DATA, 0, 1, _ -> page.data())
                .with(Content.Field.TAG, 0, vma.has(Flag.MTE) ? tags.granules() : 0, tags::get);
    }
}
