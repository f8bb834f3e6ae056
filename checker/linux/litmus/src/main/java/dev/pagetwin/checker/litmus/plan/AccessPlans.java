package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.byRelease;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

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
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** The calls that read, write or populate pages. */
record AccessPlans(Call call, Span at, FolioSizes sizes) {
    /** In these calls the kernel makes the access, and returns an error in place of a signal. */
    private static final Set<CallType> BY_KERNEL = EnumSet.of(
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.DIRECT_READ,
            CallType.DIRECT_WRITE,
            CallType.PTRACE_PEEK,
            CallType.PTRACE_POKE);

    private static final Plan NO_SIGNAL = show(Remark.Kind.SIGNAL, "none");

    private FaultPlans faults(Va va, boolean write) {
        return new FaultPlans(at.mm(), va, write, sizes, DONE);
    }

    private Plan signal(String name) {
        return show(Remark.Kind.SIGNAL, BY_KERNEL.contains(call.type()) ? "error" : name);
    }

    private Function<String, Plan> withoutValue(Remark.Kind kind) {
        return name -> sequence(signal(name), show(kind, Remark.NOTHING));
    }

    /** Shows the data and the tag of these granules in each page. */
    Plan read(List<Integer> granules) {
        return at.eachPage(va -> forEach(m -> granules, granule -> {
            Plan tag = faults(va, false).then(loadTag(va, granule), name -> show(Remark.Kind.TAG, Remark.NOTHING));
            return faults(va, false)
                    .then(
                            sequence(loadData(va), tag),
                            name -> sequence(
                                    signal(name),
                                    show(Remark.Kind.DATA, Remark.NOTHING),
                                    show(Remark.Kind.TAG, Remark.NOTHING)));
        }));
    }

    Plan load() {
        return faults(at.va(), false).then(loadData(at.va()), withoutValue(Remark.Kind.DATA));
    }

    /** A load through a read-only pin, which needs an exclusive page. */
    Plan pinnedLoad() {
        FaultPlans faults = faults(at.va(), false);
        return faults.then(sequence(faults.unshare(), load()), withoutValue(Remark.Kind.DATA));
    }

    Plan ldg() {
        return faults(at.va(), false)
                .then(sequence(NO_SIGNAL, loadTag(at.va(), call.get(Arg.GRANULE))), withoutValue(Remark.Kind.TAG));
    }

    Plan checkedLoad() {
        Op ldg = new Ldg(at.mm(), at.va(), call.get(Arg.GRANULE));
        Predicate<Machine> mismatch =
                m -> ldg.apply(m).result() instanceof Result.Value tag && tag.value() != call.get(Arg.TAG);
        return faults(at.va(), false)
                .then(sequence(when(mismatch, signal("SEGV_MTESERR"), NO_SIGNAL), attempt(ldg)), this::signal);
    }

    Plan peek() {
        Plan peek =
                sequence(NO_SIGNAL, observe(Remark.Kind.TAG, new Ptrace.Peek(at.mm(), at.va(), call.get(Arg.GRANULE))));
        return faults(at.va(), false).then(peek, withoutValue(Remark.Kind.TAG));
    }

    private Plan loadData(Va va) {
        return sequence(NO_SIGNAL, observe(Remark.Kind.DATA, new Load(at.mm(), va)), touch(va));
    }

    /** Without {@code PROT_MTE} every tag reads as 0. */
    private Plan loadTag(Va va, int granule) {
        return sequence(
                first(observe(Remark.Kind.TAG, new Ldg(at.mm(), va, granule)), show(Remark.Kind.TAG, 0)), touch(va));
    }

    private static Plan observe(Remark.Kind kind, Op op) {
        return given(m -> sequence(
                op.apply(m).result() instanceof Result.Value read ? show(kind, read.value()) : DONE, take(op)));
    }

    private Plan touch(Va va) {
        return when(
                m -> m.mm(at.mm()).ptes().get(va) instanceof Pte.Present pte && pte.age() != AccessFlag.YOUNG,
                attempt(new Age.Touch(at.mm(), va)));
    }

    Plan store() {
        return at.eachPage(va ->
                faults(va, true).then(sequence(NO_SIGNAL, take(new Store(at.mm(), va, data(va)))), this::signal));
    }

    /** A write by the kernel, through {@code get_user_pages}. */
    Plan kernelStore() {
        Plan write = first(take(new GupWrite(at.mm(), at.va(), data(at.va()))), WAIT);
        return faults(at.va(), true).then(sequence(NO_SIGNAL, write), this::signal);
    }

    Plan stg() {
        return at.eachPage(va -> storeTags(va, call.get(Arg.GRANULE)));
    }

    private Plan storeTags(Va va, int granule) {
        if (granule == call.get(Arg.GRANULE) + call.get(Arg.GRANULES)) {
            return NO_SIGNAL;
        }
        Op stg = new Stg(at.mm(), va, granule, call.written(va.index() - call.va(), granule));
        return faults(va, true).then(sequence(attempt(stg), given(m -> storeTags(va, granule + 1))), this::signal);
    }

    int data(Va va) {
        return CallPlans.dataValue(call.written(va.index() - call.va(), call.get(Arg.GRANULE)));
    }

    Plan poke() {
        Op poke = new Ptrace.Poke(at.mm(), at.va(), call.get(Arg.GRANULE), call.get(Arg.TAG));
        return faults(at.va(), true)
                .then(
                        sequence(NO_SIGNAL, take(poke), take(new Ptrace.Finish(at.mm()))),
                        name -> when(
                                m -> m.mm(at.mm()).vmas().has(at.va()),
                                lacks("ptrace.poke without write permission"),
                                signal(name)));
    }

    /** {@code MADV_POPULATE_READ} and {@code MADV_POPULATE_WRITE}. */
    Plan populate(boolean write) {
        return at.untilHole(part -> part.eachPage(va -> new FaultPlans(at.mm(), va, write, sizes, returns("ENOMEM"))
                .then(write ? touchForWrite(va) : DONE, name -> returns(name.equals("SIGBUS") ? "EFAULT" : "EINVAL"))));
    }

    /** {@code FOLL_TOUCH} dirties the folio behind a clean PTE, which is the same as to write its data again. */
    private Plan touchForWrite(Va va) {
        return given(m -> {
            Pte.Present pte = m.mm(at.mm()).presentAt(va);
            return pte.dirty()
                    ? DONE
                    : first(take(new GupWrite(at.mm(), va, m.page(pte.page()).data())), WAIT);
        });
    }

    /** {@code mm_populate}, if the call asks for it: write faults where they break COW, and otherwise read faults. */
    Plan populateIfAsked(Plan refused) {
        Plan populate = at.eachPage(va -> given(m -> {
            Vma vma = m.mm(at.mm()).vmas().get(va);
            boolean write = vma != null && vma.prot().writable() && !vma.shared();
            return faults(va, write).then(write ? touchForWrite(va) : DONE, name -> refused);
        }));
        return call.has(Arg.POPULATE) ? populate : DONE;
    }

    /**
     * An mprotect, and the write faults with which it breaks COW in a locked VMA that becomes writable. It takes none
     * after {@code MLOCK_ONFAULT}, which the model's VMAs do not record.
     */
    Plan populatingLocked(Plan mprotect) {
        return given(before -> sequence(mprotect, given(m -> {
            List<Va> pages = at.pages().stream()
                    .filter(va -> isLockedPrivate(before, va, /* writable= */ false)
                            && isLockedPrivate(m, va, /* writable= */ true))
                    .toList();
            Plan populate = forEach(now -> pages, va -> faults(va, true).then(touchForWrite(va), name -> DONE));
            return pages.isEmpty() ? DONE : either(DONE, populate);
        })));
    }

    private boolean isLockedPrivate(Machine m, Va va, boolean writable) {
        Vma vma = m.mm(at.mm()).vmas().get(va);
        return vma != null && vma.locked() && !vma.shared() && vma.prot().writable() == writable;
    }

    Plan softOffline() {
        Plan onSmallZeroPage = byRelease(returns("EIO"), returns("ENOTRECOVERABLE"));
        // The huge zero page gives EIO on both releases, and the model does not tell it from the small one.
        Plan onZeroPage = sizes.pmd() ? either(onSmallZeroPage, returns("EIO")) : onSmallZeroPage;
        Plan offline = given(m -> {
            Pfn page = m.mm(at.mm()).page(at.va());
            return page == null ? onZeroPage : MigrationPlans.softOffline(page);
        });
        // The fault marks a cached page accessed. If it was referenced before, it then waits in a batch to be
        // activated, and cannot move.
        return given(m -> faults(at.va(), false)
                .then(isCachedAndUnmapped(m) ? either(offline, returns("EBUSY")) : offline, name -> returns("EFAULT")));
    }

    private boolean isCachedAndUnmapped(Machine m) {
        Offset offset = m.offset(at.mm(), at.va());
        Pte.Swap entry = m.mm(at.mm()).swap(at.va());
        if (offset != null) {
            return m.mm(at.mm()).mapped(at.va()) == null && m.file().resident(offset) != null;
        }
        return entry != null && m.cachedAt(entry.slot()) != null;
    }
}
