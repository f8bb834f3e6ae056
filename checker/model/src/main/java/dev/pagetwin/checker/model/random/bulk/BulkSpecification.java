package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Exit;
import dev.pagetwin.spec.op.Fault;
import dev.pagetwin.spec.op.Fork;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.Mprotect;
import dev.pagetwin.spec.op.Mremap;
import dev.pagetwin.spec.op.Munmap;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Readahead;
import dev.pagetwin.spec.op.Reclaim;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.op.SwapIn;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.Unuse;
import dev.pagetwin.spec.op.Zap;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs each call as the specification's steps that the javadoc of {@link Bulk} lists. Has no shmem file. */
final class BulkSpecification {
    /** The PTEs processed, by index in {@link PageTables#words}. Omits those that never enter a fast loop. */
    final List<Integer> visitedPtes = new ArrayList<>();

    /** The swap slots written or read. */
    final List<Integer> visitedSlots = new ArrayList<>();

    private final Bounds bounds;
    private Machine machine;
    private Result result = Result.OK;

    BulkSpecification(Bounds bounds) {
        this.bounds = bounds;
        machine = Machine.boot(bounds);
    }

    Machine machine() {
        return machine;
    }

    long allocatedSlots() {
        return bounds.slotIds().stream()
                .filter(slot -> machine.slot(slot).state() != SlotState.FREE)
                .count();
    }

    Result step(Op op) {
        Outcome outcome = op.apply(machine);
        machine = outcome.machine();
        result = outcome.result();
        return result;
    }

    private boolean succeeds(Op op) {
        return step(op).equals(Result.OK);
    }

    Result fork(int mm, int child) {
        return complete(mm, new Fork(MmId.of(mm), MmId.of(child)));
    }

    Result exit(int mm) {
        return complete(mm, new Exit(MmId.of(mm)));
    }

    Result munmap(int mm, int va, int len) {
        return complete(mm, new Munmap(MmId.of(mm), Va.of(va), len));
    }

    Result mprotect(int mm, int va, int len, Prot prot, boolean mte) {
        return complete(mm, new Mprotect(MmId.of(mm), Va.of(va), len, prot, mte));
    }

    Result mremap(int mm, int va, int len, int size, int to) {
        return complete(mm, new Mremap(MmId.of(mm), Va.of(va), len, size, to == Ids.NO_VPN ? null : Va.of(to)));
    }

    private Result complete(int mm, Op firstStep) {
        MmId id = MmId.of(mm);
        Op op = firstStep;
        while (succeeds(op) && machine.alive(id) && machine.mm(id).call() != null) {
            op = nextStep(id);
        }
        return result;
    }

    private Op nextStep(MmId mm) {
        Mm space = machine.mm(mm);
        if (space.call() instanceof Call.Forking forking) {
            visit(mm, forking.next());
            return new Fork.CopyPte(mm, Op.Alloc.OK);
        }
        if (space.call() instanceof Call.Zapping zapping) {
            Va populated = space.firstPopulated(zapping.first(), zapping.last());
            if (populated != null) {
                visit(mm, populated);
            }
            return new Zap(mm);
        }
        if (space.call() instanceof Call.Protecting protecting) {
            Op change = new Mprotect.ChangePte(mm);
            if (change.guard(machine) == Rejection.TAGS_NOT_CLEARED) {
                return new Mprotect.ClearTags(mm);
            }
            visit(mm, protecting.next());
            return change;
        }
        Va next = machine.call(mm, Call.Moving.class).next();
        if (next == null) {
            return new Mremap.Clear(mm);
        }
        visit(mm, next);
        return new Mremap.MovePte(mm, Op.Alloc.OK);
    }

    Result populate(int mm, int va, int len, int firstPage, int value) {
        MmId id = MmId.of(mm);
        for (int i = 0; i < len; i++) {
            Va at = Va.of(va + i);
            if (!succeeds(new Fault(id, at, /* write= */ true, Pfn.of(firstPage + i)))
                    || !succeeds(new Store(id, at, value))) {
                return result;
            }
            if (i > 0) {
                visit(id, at);
            }
        }
        return Result.OK;
    }

    Result setTags(int mm, int va, int len, TagPattern pattern) {
        for (int i = 0; i < len; i++) {
            if (!succeeds(new Stg(MmId.of(mm), Va.of(va + i), 0, pattern.tag(i, 0)))) {
                return result;
            }
            byte[] tags = new byte[bounds.granules()];
            for (int granule = 0; granule < tags.length; granule++) {
                tags[granule] = (byte) pattern.tag(i, granule);
            }
            replaceTags(MmId.of(mm), Va.of(va + i), Tags.of(tags));
        }
        return Result.OK;
    }

    /**
     * The effect of each {@link Stg} after a page's first. Single steps would copy the state up to 4,096 times for a
     * page. {@code BulkLockstepTest} compares both forms.
     */
    private void replaceTags(MmId mm, Va va, Tags tags) {
        Pfn page = machine.mm(mm).presentAt(va).page();
        machine = machine.withPage(page, machine.page(page).withTags(tags))
                .withGhost(mm, va, ghost -> ghost.withTags(tags));
    }

    Result swapOut(int mm, int va, int len, int firstSlot) {
        MmId id = MmId.of(mm);
        for (Va at : bounds.vaIds().subList(va, va + len)) {
            if (pte(id, at) instanceof Pte.Present present
                    && machine.folio(present.page()).order() == 0) {
                Pfn page = present.page();
                boolean cached = machine.slotOf(page) != null;
                SlotId slot = cached ? machine.slotOf(page) : freeSlot(firstSlot);
                boolean isolated = succeeds(cached ? new Reclaim.Isolate(page) : new Reclaim.AddToSwap(page, slot));
                if (isolated && slot != null) {
                    visit(id, at, slot);
                    step(
                            unmapAndWrite(id, at, page)
                                    ? new Reclaim.Drop(page, /* busy= */ false)
                                    : new Reclaim.Putback(page));
                }
            }
        }
        return Result.OK;
    }

    /** Returns whether reclaim may drop the page. */
    private boolean unmapAndWrite(MmId mm, Va va, Pfn page) {
        if (!succeeds(new Reclaim.Unmap(mm, va, Op.Alloc.OK, Op.Alloc.OK)) || machine.mappings(page) > 0) {
            return false;
        }
        if (!machine.folio(page).dirty()) {
            return true;
        }
        if (!succeeds(new Reclaim.Writeback(page, Op.Alloc.OK)) || machine.free(page)) {
            return false;
        }
        if (machine.folio(page).writeback()) {
            step(new Reclaim.EndWriteback(page));
            return succeeds(new Reclaim.Isolate(page));
        }
        return true;
    }

    Result swapIn(int mm, int va, int len, int firstPage) {
        MmId id = MmId.of(mm);
        for (Va at : bounds.vaIds().subList(va, va + len)) {
            if (pte(id, at) instanceof Pte.Swap entry) {
                boolean cached = machine.cachedAt(entry.slot()) != null;
                boolean mapped = succeeds(new SwapIn.Lookup(id, at))
                        && (cached || succeeds(new SwapIn.Read(id, freeFrame(firstPage), /* bypass= */ false)))
                        && succeeds(new SwapIn.Map(id));
                if (!mapped) {
                    return result;
                }
                visit(id, at, entry.slot());
                freeSwap(entry.slot());
            }
        }
        return Result.OK;
    }

    Result swapoff(int device, int firstPage) {
        SwapDeviceId id = SwapDeviceId.of(device);
        if (!succeeds(new Swapoff(id))) {
            return result;
        }
        for (MmId mm : machine.mms().keys()) {
            for (Va va : bounds.vaIds()) {
                if (pte(mm, va) instanceof Pte.Swap entry
                        && bounds.swapDeviceOf(entry.slot()).equals(id)) {
                    unuse(mm, va, entry.slot(), freeFrame(firstPage));
                }
            }
        }
        bounds.slotsOf(id).forEach(this::freeSwap);
        return step(new Swapoff.Finish(id));
    }

    private void unuse(MmId mm, Va va, SlotId slot, @Nullable Pfn frame) {
        if (machine.cachedAt(slot) == null && frame != null) {
            step(new Readahead(slot, frame));
        }
        if (succeeds(new Unuse(mm, va))) {
            visit(mm, va, slot);
        }
        freeSwap(slot);
    }

    private void freeSwap(SlotId slot) {
        Pfn cached = machine.cachedAt(slot);
        if (cached != null && machine.users(slot) == 0) {
            step(new FreeSwap(cached));
        }
    }

    private @Nullable Pte pte(MmId mm, Va va) {
        return machine.alive(mm) ? machine.mm(mm).ptes().get(va) : null;
    }

    private @Nullable Pfn freeFrame(int first) {
        return bounds.pfns().stream()
                .skip(first)
                .filter(machine::free)
                .findFirst()
                .orElse(null);
    }

    private @Nullable SlotId freeSlot(int first) {
        return bounds.slotIds().stream()
                .skip(first)
                .filter(slot -> machine.slot(slot).state() == SlotState.FREE)
                .findFirst()
                .orElse(null);
    }

    private void visit(MmId mm, Va va) {
        visitedPtes.add(mm.index() * bounds.vas() + va.index());
    }

    private void visit(MmId mm, Va va, SlotId slot) {
        visit(mm, va);
        visitedSlots.add(slot.index());
    }
}
