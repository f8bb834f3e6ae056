package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Batch;
import dev.pagetwin.spec.op.Collapse;
import dev.pagetwin.spec.op.Exit;
import dev.pagetwin.spec.op.Fork;
import dev.pagetwin.spec.op.ForkCopy;
import dev.pagetwin.spec.op.FreeSwap;
import dev.pagetwin.spec.op.Ksm;
import dev.pagetwin.spec.op.LazyFree;
import dev.pagetwin.spec.op.Madvise;
import dev.pagetwin.spec.op.MadviseFork;
import dev.pagetwin.spec.op.Migrate;
import dev.pagetwin.spec.op.Mlock;
import dev.pagetwin.spec.op.Mmap;
import dev.pagetwin.spec.op.Mprotect;
import dev.pagetwin.spec.op.Mremap;
import dev.pagetwin.spec.op.Munlock;
import dev.pagetwin.spec.op.Munmap;
import dev.pagetwin.spec.op.Pin;
import dev.pagetwin.spec.op.Ptrace;
import dev.pagetwin.spec.op.Punch;
import dev.pagetwin.spec.op.Readahead;
import dev.pagetwin.spec.op.Shmem;
import dev.pagetwin.spec.op.SoftOffline;
import dev.pagetwin.spec.op.Stg;
import dev.pagetwin.spec.op.Store;
import dev.pagetwin.spec.op.Swapoff;
import dev.pagetwin.spec.op.Swapon;
import dev.pagetwin.spec.op.Unpin;
import dev.pagetwin.spec.op.Unuse;
import dev.pagetwin.spec.op.Willneed;
import dev.pagetwin.spec.op.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The operations of the model that make up one call. A call gets only those of its own kernel path, on its own pages, so
 * a load cannot be explained by a write fault. A call that the model rejects changes nothing.
 *
 * @param pmd whether a large folio is mapped by a PMD
 */
record CallSteps(Call call, boolean pmd) {
    /**
     * Returns every state in which the call may end.
     *
     * @throws IllegalArgumentException if the model does not have the call
     */
    Machines after(Machines now) {
        MmId mm = mm();
        Va va = Va.of(call.va());
        int len = call.len();
        return switch (call.type()) {
            case LOAD, LDG, PTRACE_PEEK -> fault(now, va, /* write= */ false);
            case POPULATE_READ -> eachPage(now, (next, page) -> fault(next, page, /* write= */ false));
            case STORE ->
                eachPage(
                        now,
                        (next, page) -> fault(next, page, /* write= */ true)
                                .attempt(Store.class, mm, page, call.get(Arg.DATA)));
            case STG ->
                eachPage(
                        now,
                        (next, page) -> fault(next, page, /* write= */ true)
                                .attempt(Stg.class, mm, page, 0, call.get(Arg.TAG)));
            case PTRACE_POKE ->
                fault(now, va, /* write= */ true)
                        .attempt(Ptrace.Poke.class, mm, va, 0, call.get(Arg.TAG))
                        .attempt(Ptrace.Finish.class, mm);
            case PIN -> fault(now, va, /* write= */ true).attempt(Pin.class, mm, va, true);
            case UNPIN -> now.repeat(Unpin.class, mm);
            case MMAP -> mmap(now.attempt(Munmap.class, mm, va, len).repeat(Zap.class, mm), va);
            case MUNMAP -> now.attempt(Munmap.class, mm, va, len).repeat(Zap.class, mm);
            case DONTNEED ->
                now.attempt(Madvise.class, mm, va, len, Advice.DONTNEED).repeat(Zap.class, mm);
            case EXIT -> now.take(Exit.class, mm).repeat(Zap.class, mm);
            case MPROTECT ->
                now.attempt(Mprotect.class, mm, va, len, prot(), call.has(Arg.MTE))
                        .repeat(next ->
                                next.attempt(Mprotect.ClearTags.class, mm).attempt(Mprotect.ChangePte.class, mm));
            case MREMAP ->
                now.attempt(Mremap.class, mm, va, len, len, Va.of(call.get(Arg.TO)))
                        .repeat(Mremap.Clear.class, mm)
                        .repeat(Mremap.MovePte.class, mm);
            case FORK ->
                now.take(Fork.class, mm, MmId.of(call.get(Arg.CHILD)))
                        .repeat(next -> next.attempt(Fork.CopyPte.class, mm).attempt(ForkCopy.class, mm));
            case DONTFORK, DOFORK, WIPEONFORK, KEEPONFORK ->
                now.attempt(
                        MadviseFork.class,
                        mm,
                        va,
                        len,
                        ForkAdvice.valueOf(call.type().name()));
            case MLOCK -> now.attempt(Mlock.class, mm, va, len);
            case MUNLOCK -> now.attempt(Munlock.class, mm, va, len);
            case PUNCH -> now.take(Punch.class, Offset.of(call.get(Arg.OFF)));
            case WILLNEED -> eachPage(now, (next, page) -> next.attempt(Willneed.class, mm, page));
            case FREE ->
                eachPage(
                        maybeSplit(now),
                        (next, page) -> next.maybe(Batch.Free.class, mm, page).attempt(LazyFree.Mark.class, mm, page));
            case PAGEOUT -> reclaim(now, this::folios);
            case RECLAIM -> reclaim(now, m -> m.folios().keys());
            case SWAPOFF -> swapoff(now);
            case SPLIT -> maybeSplit(now);
            case MIGRATE ->
                maybeSplit(now)
                        .forEach(
                                this::folios,
                                (next, folio) ->
                                        next.or(FolioSteps.migrate(next, folio).take(Migrate.Finish.class, folio)));
            case SOFT_OFFLINE ->
                fault(now, va, /* write= */ false)
                        .forEach(
                                this::folios,
                                (next, folio) -> FolioSteps.migrate(next, folio)
                                        .attempt(SoftOffline.class, folio)
                                        .attempt(Migrate.Finish.class, folio));
            case COLLAPSE ->
                now.or(eachPage(now, (next, page) -> fault(next, page, /* write= */ false))
                        .take(Collapse.class, mm, va)
                        .take(Collapse.Copy.class, mm)
                        .take(Collapse.Install.class, mm));
            case KSM -> merge(now);
            default -> throw new IllegalArgumentException("found " + call + ", expected a call that the model has");
        };
    }

    private MmId mm() {
        return MmId.of(call.mm());
    }

    private Prot prot() {
        return Prot.valueOf(call.word(Arg.PROT).toUpperCase(Locale.ROOT));
    }

    private List<Va> range(Machine m) {
        return m.bounds().vaIds().subList(call.va(), call.va() + call.len());
    }

    private List<Pfn> folios(Machine m) {
        return FolioSteps.mappedAt(m, mm(), range(m));
    }

    private Machines eachPage(Machines now, BiFunction<Machines, Va, Machines> steps) {
        return now.forEach(this::range, steps);
    }

    private Machines fault(Machines now, Va va, boolean write) {
        return new FaultSteps(mm(), va, write, pmd).resolve(now);
    }

    private Machines mmap(Machines now, Va va) {
        if (call.is(Arg.MAP, "shared")) {
            return now.take(
                    Shmem.Mmap.class, mm(), va, call.len(), Offset.of(call.get(Arg.OFF)), prot(), call.has(Arg.MTE));
        }
        return now.take(Mmap.class, mm(), va, call.len(), prot(), call.has(Arg.MTE));
    }

    private Machines maybeSplit(Machines now) {
        return now.forEach(this::folios, FolioSteps::maybeSplit);
    }

    private static Machines reclaim(Machines now, Function<Machine, List<Pfn>> folios) {
        return now.forEach(folios, FolioSteps::maybeSplit).forEach(folios, FolioSteps::reclaim);
    }

    /** The executor's swapoff includes the swapon. */
    private static Machines swapoff(Machines now) {
        return now.take(Swapoff.class)
                .repeat(Readahead.class)
                .repeat(Shmem.Unuse.class)
                .repeat(Unuse.class)
                .repeat(FreeSwap.class)
                .take(Swapoff.Finish.class)
                .take(Swapon.class);
    }

    private Machines merge(Machines now) {
        Machines readOnly = eachPage(now, (next, page) -> next.maybe(Ksm.Protect.class, mm(), page));
        return eachPage(readOnly, (next, page) -> next.maybe(Ksm.Merge.class, mm(), page));
    }
}
