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
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A step that has been taken, with the states before and after it. The result and the later state may come from a buggy
 * implementation, so they need not be what the specification says.
 *
 * @param op the operation itself, never its {@link Raced} wrapper, which adds what another CPU does during the step
 * @param hasRace whether another CPU accessed a page during the step. Such an access can only make pages young and
 *     dirty
 */
public record TakenStep(Machine before, Op op, boolean hasRace, Result result, Machine after) {
    public TakenStep(Machine before, Op op, Result result, Machine after) {
        this(
                before,
                Raced.withoutRace(op),
                op instanceof Raced raced && raced.race() instanceof PteRace,
                result,
                after);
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

    @Nullable
    Pfn pageBefore(MmId mm, Va va) {
        Pte.Present entry = before.alive(mm) ? before.mm(mm).present(va) : null;
        return entry == null ? null : entry.page();
    }

    Pte.@Nullable Present presentAfter(MmId mm, Va va) {
        return after.alive(mm) ? after.mm(mm).present(va) : null;
    }

    @Nullable
    Pfn pageWrittenBy(Dma dma) {
        PinnedPage pin = before.alive(dma.mm()) ? before.mm(dma.mm()).pins().get(dma.va()) : null;
        return pin != null && pin.write() ? pin.page() : null;
    }

    interface MmVisitor {
        void visit(MmId id, Mm old, Mm now);
    }

    /**
     * Visits the address spaces that exist both before and after the step, and skips those that are still the same
     * object.
     */
    void forChangedMms(MmVisitor visitor) {
        if (before.mms() == after.mms()) {
            return;
        }
        for (int index = 0; index < before.bounds().mms(); index++) {
            MmId id = MmId.of(index);
            Mm old = before.mms().get(id);
            Mm now = after.mms().get(id);
            if (old != now && old != null && now != null) {
                visitor.visit(id, old, now);
            }
        }
    }

    /**
     * Returns the system call or fault that is in progress in this address space during the step, or null.
     *
     * <p>Usually that is the {@link Call} that was in progress before the step. But the first step of a fork, a moving
     * mremap or {@code MADV_DONTNEED} has no call in progress yet, so its call is built from the operation's arguments.
     */
    public @Nullable Call call(MmId id) {
        if (op instanceof Fork fork && fork.mm().equals(id)) {
            return new Call.Forking(fork.child(), /* next= */ Va.of(0));
        }
        if (op instanceof Mremap remap && remap.mm().equals(id)) {
            Va to = remap.to();
            if (to == null) { // the range is resized in place, and nothing moves
                return null;
            }
            return new Call.Moving(remap.va(), remap.len(), to, remap.size(), /* next= */ null, /* back= */ false);
        }
        if (op instanceof Madvise advice && advice.mm().equals(id) && advice.advice() == Advice.DONTNEED) {
            return new Call.Zapping(advice.va(), advice.va().plus(advice.len() - 1), ZapReason.DONTNEED);
        }
        return before.alive(id) ? before.mm(id).call() : null;
    }
}
