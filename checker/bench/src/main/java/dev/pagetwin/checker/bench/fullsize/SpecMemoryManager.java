package dev.pagetwin.checker.bench.fullsize;

import dev.pagetwin.checker.model.twin.state.ReportedMachine;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;

/**
 * Runs the benchmark's calls on the specification, where each call is a series of small steps. The specification is too
 * slow to be worth timing. {@link FullSizeBenchmark} runs it on a small process, to check that the timed
 * implementations give the right result.
 *
 * <p>{@code mm} is a process, {@code va} a virtual page, and {@code len} a number of pages. {@code firstPfn} and
 * {@code firstSlot} are the first of the consecutive free page frames or swap slots that a call is to use.
 * {@code Op.Alloc.OK} tells a step that its allocation succeeds.
 */
final class SpecMemoryManager implements MemoryManager {
    /** The number of values that a memory tag (arm64's MTE) can have. */
    private static final int TAGS = 16;

    /** The number of values that a page's data can have. The specification models that data as a single number. */
    private static final int DATA_VALUES = 16;

    private static final int PROCESSES = 2;

    /** The swap configuration: tags are saved when a page is written, and the swap device is synchronous. */
    private static final Profile PROFILE =
            new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, Profile.Device.SYNC);

    /** The specification's state. It is immutable, so each step replaces it. */
    private Machine machine;

    /** Boots a machine for a process of this many pages. It has twice as many virtual pages (vas), for mremap. */
    SpecMemoryManager(int pages) {
        machine = Machine.boot(new Bounds(
                PROCESSES,
                /* vas= */ 2 * pages,
                pages,
                /* slots= */ pages,
                BenchmarkProcess.GRANULES,
                TAGS,
                DATA_VALUES,
                PROFILE));
    }

    /** Takes one step, which must succeed. */
    private void step(Op op) {
        Outcome outcome = op.apply(machine);
        if (!outcome.result().equals(Result.OK)) {
            throw new IllegalStateException(op + ": " + outcome.result());
        }
        machine = outcome.machine();
    }

    /** Whether the process is inside a call that has more steps to take, such as a fork with PTEs left to copy. */
    private boolean isInSystemCall(int mm) {
        return machine.alive(MmId.of(mm)) && machine.mm(MmId.of(mm)).call() != null;
    }

    @Override
    public void mmap(int mm, int va, int len, boolean mte) {
        step(new Mmap(MmId.of(mm), Va.of(va), len, Prot.RW, mte));
    }

    /** Faults each page in for writing, and stores the value in it. */
    @Override
    public void populate(int mm, int va, int len, int firstPfn, int value) {
        for (int i = 0; i < len; i++) {
            step(new Fault(MmId.of(mm), Va.of(va + i), /* write= */ true, Pfn.of(firstPfn + i)));
            step(new Store(MmId.of(mm), Va.of(va + i), value));
        }
    }

    /** Stores the benchmark's pattern of tags. {@code Stg} stores the tag of one granule, a 16-byte part of a page. */
    @Override
    public void setTagPattern(int mm, int va, int len) {
        for (int i = va; i < va + len; i++) {
            for (int granule = 0; granule < BenchmarkProcess.GRANULES; granule++) {
                step(new Stg(MmId.of(mm), Va.of(i), granule, BenchmarkProcess.patternTagAt(i, granule)));
            }
        }
    }

    @Override
    public void fork(int mm, int child) {
        step(new Fork(MmId.of(mm), MmId.of(child)));
        while (isInSystemCall(mm)) {
            step(new Fork.CopyPte(MmId.of(mm), Op.Alloc.OK));
        }
    }

    @Override
    public void exit(int mm) {
        step(new Exit(MmId.of(mm)));
        zapUntilDone(mm);
    }

    /** Clears one PTE after the other, until the running exit or munmap is complete. */
    private void zapUntilDone(int mm) {
        while (isInSystemCall(mm)) {
            step(new Zap(MmId.of(mm)));
        }
    }

    @Override
    public void munmap(int mm, int va, int len) {
        step(new Munmap(MmId.of(mm), Va.of(va), len));
        zapUntilDone(mm);
    }

    @Override
    public void mprotect(int mm, int va, int len, boolean mte) {
        step(new Mprotect(MmId.of(mm), Va.of(va), len, Prot.RO, mte));
        while (isInSystemCall(mm)) {
            step(new Mprotect.ChangePte(MmId.of(mm)));
        }
    }

    @Override
    public void mremap(int mm, int va, int len, int to) {
        step(new Mremap(MmId.of(mm), Va.of(va), len, /* size= */ len, Va.of(to)));
        while (isInSystemCall(mm)) {
            step(new Mremap.MovePte(MmId.of(mm), Op.Alloc.OK));
        }
    }

    /** @throws IllegalStateException if a page is not present, or a step of reclaim does not succeed */
    @Override
    public void swapOut(int mm, int va, int len, int firstSlot) {
        for (int i = 0; i < len; i++) {
            Pte.Present entry = machine.mm(MmId.of(mm)).present(Va.of(va + i));
            if (entry == null) {
                throw new IllegalStateException("nothing at " + (va + i));
            }
            Pfn page = entry.page();
            // Give the page a slot, replace its PTE with a swap entry, write the page, and free it.
            step(new Reclaim.AddToSwap(page, SlotId.of(firstSlot + i)));
            step(new Reclaim.Unmap(MmId.of(mm), Va.of(va + i), /* dup= */ Op.Alloc.OK, /* tagalloc= */ Op.Alloc.OK));
            step(new Reclaim.Writeback(page, Op.Alloc.OK));
            step(new Reclaim.Drop(page, /* busy= */ false));
        }
    }

    @Override
    public void swapIn(int mm, int va, int len, int firstPfn) {
        for (int i = 0; i < len; i++) {
            // The three steps of a swap fault. The read bypasses the swap cache.
            step(new SwapIn.Lookup(MmId.of(mm), Va.of(va + i)));
            step(new SwapIn.Read(MmId.of(mm), Pfn.of(firstPfn + i), /* bypass= */ true));
            step(new SwapIn.Map(MmId.of(mm)));
        }
    }

    @Override
    public void swapoff(int firstPfn) {
        SwapDeviceId device = SwapDeviceId.of(0);
        step(new Swapoff(device));
        int nextFreePfn = firstPfn;
        for (MmId mm : machine.mms().keys()) {
            for (Va va : machine.bounds().vaIds()) {
                if (machine.mm(mm).ptes().get(va) instanceof Pte.Swap swap) {
                    // Read the page into the swap cache, map it in place of the swap entry, and free its slot.
                    step(new Readahead(swap.slot(), Pfn.of(nextFreePfn)));
                    step(new Unuse(mm, va));
                    step(new FreeSwap(Pfn.of(nextFreePfn)));
                    nextFreePfn++;
                }
            }
        }
        step(new Swapoff.Finish(device));
    }

    /** Describes the entry at an address. The benchmark compares this text with the other memory managers' texts. */
    @Override
    public String describe(int mm, int va) {
        if (!machine.alive(MmId.of(mm))) {
            return MappingText.NOTHING_MAPPED;
        }
        Pte entry = machine.mm(MmId.of(mm)).ptes().get(Va.of(va));
        if (entry instanceof Pte.Swap swap) {
            // The data and tags that a swap-in from this slot would give.
            Page saved = ReportedMachine.content(machine, swap.slot());
            byte[] tags = saved.tagged() ? toBytes(saved.tags()) : null;
            return MappingText.swapEntry(swap.exclusive(), machine.users(swap.slot()), saved.data(), tags);
        }
        if (entry instanceof Pte.Present present) {
            Page page = machine.page(present.page());
            int references = machine.references(present.page());
            int mappings = machine.mappings(present.page());
            byte[] tags = page.tagged() ? toBytes(page.tags()) : null;
            return MappingText.presentPte(present.prot() == Prot.RW, present.tagged(), present.dirty())
                    + MappingText.page(references, mappings, page.data(), page.exclusive(), tags);
        }
        return MappingText.NOTHING_MAPPED;
    }

    private static byte[] toBytes(Tags tags) {
        byte[] values = new byte[tags.granules()];
        for (int i = 0; i < values.length; i++) {
            values[i] = (byte) tags.get(i);
        }
        return values;
    }
}
