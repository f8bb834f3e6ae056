package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One step, with the states around it. The result and the later state may be those of a wrong implementation.
 *
 * @param op the step without its race
 * @param hasRace whether another CPU has accessed a page meanwhile, which can only make pages young and dirty
 */
public record TakenStep(Machine before, Op op, boolean hasRace, Result result, Machine after) {
    public TakenStep(Machine before, Op op, Result result, Machine after) {
        this(before, Raced.without(op), op instanceof Raced raced && raced.race() instanceof PteRace, result, after);
    }

    public TakenStep(Machine before, Op op, Outcome outcome) {
        this(before, op, outcome.result(), outcome.machine());
    }

    boolean failed() {
        return result instanceof Result.Failed;
    }

    boolean failedWith(Errno errno) {
        return result instanceof Result.Failed failure && failure.errno() == errno;
    }

    /** The page that a present PTE mapped before the step, or null. */
    @Nullable
    Pfn pageBefore(MmId mm, Va va) {
        Pte.Present entry = before.alive(mm) ? before.mm(mm).present(va) : null;
        return entry == null ? null : entry.page();
    }

    /** A PTE after the step if it is present, else null. */
    Pte.@Nullable Present presentAfter(MmId mm, Va va) {
        return after.alive(mm) ? after.mm(mm).present(va) : null;
    }

    /** Visitor for an address space before and after the step. */
    interface MmVisitor {
        void visit(MmId id, Mm old, Mm now);
    }

    /** Visits the address spaces that exist in both states, except those that are still the same object. */
    void forChangedMms(MmVisitor visitor) {
        for (int index = 0;
                before.mms() != after.mms() && index < before.bounds().mms();
                index++) {
            MmId id = MmId.of(index);
            Mm old = before.mms().get(id);
            Mm now = after.mms().get(id);
            if (old != now && old != null && now != null) {
                visitor.visit(id, old, now);
            }
        }
    }

    /**
     * Returns the call that this step is part of in an address space, or null. For the step that begins a fork, a
     * moving mremap or {@code MADV_DONTNEED}, the call is built from the operation's arguments. For any other step it
     * is the call that was in progress before.
     */
    public @Nullable Call call(MmId id) {
        if (op instanceof Fork fork && fork.mm().equals(id)) {
            return new Call.Forking(fork.child(), Va.of(0));
        }
        if (op instanceof Mremap remap && remap.mm().equals(id)) {
            Va to = remap.to();
            return to == null
                    ? null
                    : new Call.Moving(remap.va(), remap.len(), to, remap.size(), null, /* back= */ false);
        }
        if (op instanceof Madvise advice && advice.mm().equals(id) && advice.advice() == Advice.DONTNEED) {
            return new Call.Zapping(advice.va(), advice.va().plus(advice.len() - 1), ZapReason.DONTNEED);
        }
        return before.alive(id) ? before.mm(id).call() : null;
    }
}
