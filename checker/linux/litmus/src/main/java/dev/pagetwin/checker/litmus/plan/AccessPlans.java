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

/**
 * Builds the {@link Plan} of a call that reads, writes or populates pages.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code attempt(op)} runs an operation if it is allowed, and otherwise does nothing.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}.
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code byRelease(a, b)} runs {@code a} for Linux 6.12, and {@code b} for Linux 7.3.
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 *
 * <p>Most plans here have one shape: {@code readFaults(va).thenAccess(access, onSignal)}. That takes page faults
 * until the PTE permits the access, and then runs {@code access}. If the access is refused, it runs the plan that
 * {@code onSignal} gives for the signal's name.
 *
 * @param span the pages that the call names
 * @param sizes the folio sizes that a fault may allocate
 */
record AccessPlans(Call call, Span span, FolioSizes sizes) {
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

    /** Reports that an access has succeeded. */
    private static final Plan NO_SIGNAL = show(Remark.Kind.SIGNAL, "none");

    /** The page faults of one access. After a failed allocation the fault is taken again. */
    private FaultPlans faults(Va va, boolean write) {
        return new FaultPlans(span.mm(), va, write, sizes, /* outOfMemory= */ DONE);
    }

    private FaultPlans readFaults(Va va) {
        return faults(va, /* write= */ false);
    }

    private FaultPlans writeFaults(Va va) {
        return faults(va, /* write= */ true);
    }

    /** Reports a refused access: as a signal, or as an error if the kernel has made the access. */
    private Plan signal(String signalName) {
        return show(Remark.Kind.SIGNAL, KERNEL_ACCESSES.contains(call.type()) ? "error" : signalName);
    }

    /** The handler for a refused read. It reports the signal, and a dash in place of the data or tag. */
    private Function<String, Plan> signalWithoutValue(Remark.Kind kind) {
        return signalName -> sequence(signal(signalName), show(kind, Remark.NOTHING));
    }

    /** Shows the data and the tag of these granules in each page. */
    Plan read(List<Integer> granules) {
        return span.eachPage(va -> forEach(m -> granules, granule -> readGranule(va, granule)));
    }

    /** A load of data, and then of the tag with the instruction {@code ldg}. Each of the two may fault. */
    private Plan readGranule(Va va, int granule) {
        Plan noData = show(Remark.Kind.DATA, Remark.NOTHING);
        Plan noTag = show(Remark.Kind.TAG, Remark.NOTHING);
        FaultPlans faults = readFaults(va);
        // The tag is read only after the load of the data has succeeded and has reported "no signal". So a refused load
        // of the tag shows only the missing tag, and no second signal.
        Plan readTag = faults.thenAccess(loadTag(va, granule), signalName -> noTag);
        // If the load of the data is refused, report the signal, and neither data nor tag.
        return faults.thenAccess(
                sequence(loadData(va), readTag), signalName -> sequence(signal(signalName), noData, noTag));
    }

    /** A load from the first page, which shows the data that it has read. */
    Plan load() {
        return readFaults(span.va()).thenAccess(loadData(span.va()), signalWithoutValue(Remark.Kind.DATA));
    }

    /** A load by the kernel through a read-only pin ({@code pin_user_pages}). Only an exclusive page can be pinned. */
    Plan pinnedLoad() {
        FaultPlans faults = readFaults(span.va());
        // Fault the page in, make it exclusive to this process, and then load from it.
        return faults.thenAccess(sequence(faults.unshare(), load()), signalWithoutValue(Remark.Kind.DATA));
    }

    /** The instruction that loads a granule's allocation tag. */
    Plan ldg() {
        return readFaults(span.va())
                .thenAccess(
                        sequence(NO_SIGNAL, loadTag(span.va(), call.get(Arg.GRANULE))),
                        signalWithoutValue(Remark.Kind.TAG));
    }

    /** A load through a tagged pointer. A tag check fault follows if the pointer's tag is not the granule's. */
    Plan checkedLoad() {
        Op ldg = new Ldg(span.mm(), span.va(), call.get(Arg.GRANULE));
        // Applying ldg only previews the granule's tag. It does not change the machine.
        Predicate<Machine> mismatch =
                m -> ldg.apply(m).result() instanceof Result.Value tag && tag.value() != call.get(Arg.TAG);
        Plan reportTagCheck = when(mismatch, signal("SEGV_MTESERR"), NO_SIGNAL);
        return readFaults(span.va()).thenAccess(sequence(reportTagCheck, attempt(ldg)), this::signal);
    }

    /** {@code PTRACE_PEEKMTETAGS}. */
    Plan peek() {
        Plan peek = sequence(
                NO_SIGNAL, takeAndShow(Remark.Kind.TAG, new Ptrace.Peek(span.mm(), span.va(), call.get(Arg.GRANULE))));
        return readFaults(span.va()).thenAccess(peek, signalWithoutValue(Remark.Kind.TAG));
    }

    /** Loads from a page that needs no more faults, shows the data, and marks the PTE as accessed. */
    private Plan loadData(Va va) {
        return sequence(NO_SIGNAL, takeAndShow(Remark.Kind.DATA, new Load(span.mm(), va)), setAccessFlag(va));
    }

    /**
     * Loads a tag from a page that needs no more faults, and shows it. Without {@code PROT_MTE} every tag reads as 0.
     */
    private Plan loadTag(Va va, int granule) {
        return sequence(
                // Show the tag that Ldg reads. If the model rejects Ldg, show 0.
                first(takeAndShow(Remark.Kind.TAG, new Ldg(span.mm(), va, granule)), show(Remark.Kind.TAG, 0)),
                setAccessFlag(va));
    }

    /** Takes an operation that reads a value, and reports that value. */
    private static Plan takeAndShow(Remark.Kind kind, Op op) {
        return given(m -> {
            // Applying the operation only previews its result, since machines are immutable.
            Plan showValue = op.apply(m).result() instanceof Result.Value read ? show(kind, read.value()) : DONE;
            return sequence(showValue, take(op));
        });
    }

    /** Sets the PTE's access flag, if it is not set yet. */
    private Plan setAccessFlag(Va va) {
        return when(
                m -> m.mm(span.mm()).ptes().get(va) instanceof Pte.Present pte && pte.age() != AccessFlag.YOUNG,
                attempt(new Age.Touch(span.mm(), va)));
    }

    /** A store to each page. */
    Plan store() {
        return span.eachPage(va -> writeFaults(va)
                .thenAccess(sequence(NO_SIGNAL, take(new Store(span.mm(), va, data(va)))), this::signal));
    }

    /** A write by the kernel, through {@code get_user_pages}. */
    Plan kernelStore() {
        // If the write cannot run yet, wait for another task.
        Plan write = first(take(new GupWrite(span.mm(), span.va(), data(span.va()))), WAIT);
        return writeFaults(span.va()).thenAccess(sequence(NO_SIGNAL, write), this::signal);
    }

    /** Stores tags into the call's granules of each page. */
    Plan stg() {
        return span.eachPage(va -> storeTags(va, call.get(Arg.GRANULE)));
    }

    /** Stores the tags of one page, from {@code granule} up to the call's last granule. */
    private Plan storeTags(Va va, int granule) {
        if (granule == call.get(Arg.GRANULE) + call.get(Arg.GRANULES)) {
            // All granules are done, and no store was refused.
            return NO_SIGNAL;
        }
        Op stg = new Stg(span.mm(), va, granule, valueWritten(va, granule));
        // given() delays the recursive call until this granule's tag has been stored.
        Plan storeRemainingTags = given(m -> storeTags(va, granule + 1));
        return writeFaults(va).thenAccess(sequence(attempt(stg), storeRemainingTags), this::signal);
    }

    /** The byte or tag that the call writes to one granule of a page. */
    private int valueWritten(Va va, int granule) {
        return call.written(va.index() - call.va(), granule);
    }

    /** What the call writes to a page, as one of the few data values that a page of the model can have. */
    int data(Va va) {
        return CallPlans.dataValue(valueWritten(va, call.get(Arg.GRANULE)));
    }

    /** {@code PTRACE_POKEMTETAGS}. */
    Plan poke() {
        Op poke = new Ptrace.Poke(span.mm(), span.va(), call.get(Arg.GRANULE), call.get(Arg.TAG));
        Plan access = sequence(NO_SIGNAL, take(poke), take(new Ptrace.Finish(span.mm())));
        // If the address has a VMA, the refusal means that the VMA is not writable. Linux would force the write, but
        // the model cannot, so the call is unsupported. Without a VMA, the call fails as it does in Linux.
        Predicate<Machine> hasVma = m -> m.mm(span.mm()).vmas().has(span.va());
        Function<String, Plan> onRefusal =
                signalName -> when(hasVma, lacks("ptrace.poke without write permission"), signal(signalName));
        return writeFaults(span.va()).thenAccess(access, onRefusal);
    }

    /** {@code MADV_POPULATE_READ} and {@code MADV_POPULATE_WRITE}. */
    Plan populate(boolean write) {
        // Fault in each page up to the first hole, which ends the call with ENOMEM. A signal becomes an error.
        return span.untilHole(part -> part.eachPage(va -> {
            FaultPlans faults = new FaultPlans(span.mm(), va, write, sizes, /* outOfMemory= */ returns("ENOMEM"));
            Function<String, Plan> onRefusal = signalName -> returns(signalName.equals("SIGBUS") ? "EFAULT" : "EINVAL");
            return faults.thenAccess(write ? touchForWrite(va) : DONE, onRefusal);
        }));
    }

    /**
     * Dirties the folio behind a clean PTE, as Linux does when it populates for writing ({@code FOLL_TOUCH}). The model
     * has no operation for that, so the plan writes the page's own data again, and waits if it cannot do so yet.
     */
    private Plan touchForWrite(Va va) {
        return given(m -> {
            Pte.Present pte = m.mm(span.mm()).presentAt(va);
            return pte.dirty()
                    ? DONE
                    : first(take(new GupWrite(span.mm(), va, m.page(pte.page()).data())), WAIT);
        });
    }

    /**
     * {@code mm_populate}, if the call has {@code populate=yes}. A writable private VMA gets write faults, and any
     * other VMA gets read faults.
     *
     * @param refused runs for a page that cannot be faulted in
     */
    Plan populateIfAsked(Plan refused) {
        Plan populate = span.eachPage(va -> given(m -> {
            Vma vma = m.mm(span.mm()).vmas().get(va);
            boolean write = vma != null && vma.prot().writable() && !vma.shared();
            return faults(va, write).thenAccess(write ? touchForWrite(va) : DONE, signalName -> refused);
        }));
        return call.has(Arg.POPULATE) ? populate : DONE;
    }

    /**
     * Runs an mprotect. If that makes a locked private VMA writable, Linux then breaks COW there with write faults,
     * unless the VMA was locked with {@code MLOCK_ONFAULT}. The model does not record that flag, so the plan explores
     * both possibilities.
     */
    Plan populatingLocked(Plan mprotect) {
        // Capture the states before and after the mprotect, to find the pages that it has made writable.
        return given(before -> sequence(mprotect, given(after -> populateNewlyWritable(before, after))));
    }

    /** Either does nothing, or write-faults the locked private pages that an mprotect has made writable. */
    private Plan populateNewlyWritable(Machine before, Machine after) {
        List<Va> pages = span.pages().stream()
                .filter(va -> isLockedPrivate(before, va, /* writable= */ false))
                .filter(va -> isLockedPrivate(after, va, /* writable= */ true))
                .toList();
        Plan populate = forEach(m -> pages, va -> writeFaults(va).thenAccess(touchForWrite(va), signalName -> DONE));
        return pages.isEmpty() ? DONE : either(DONE, populate);
    }

    /** Whether the address is in a private, mlocked VMA whose write permission equals {@code writable}. */
    private boolean isLockedPrivate(Machine m, Va va, boolean writable) {
        Vma vma = m.mm(span.mm()).vmas().get(va);
        return vma != null && vma.locked() && !vma.shared() && vma.prot().writable() == writable;
    }

    /** {@code MADV_SOFT_OFFLINE}: faults the page in, and migrates it to another physical page. */
    Plan softOffline() {
        Plan onSmallZeroPage = byRelease(returns("EIO"), returns("ENOTRECOVERABLE"));
        // The huge zero page gives EIO on both releases. The model cannot tell the huge zero page from the small zero
        // page, so with THP either result is possible.
        Plan onZeroPage = sizes.pmd() ? either(onSmallZeroPage, returns("EIO")) : onSmallZeroPage;
        Plan offline = given(m -> {
            Pfn page = m.mm(span.mm()).page(span.va());
            // After the read fault, an address without a page of its own maps the zero page.
            return page == null ? onZeroPage : MigrationPlans.softOffline(page);
        });
        // If the page is cached but not mapped, the fault marks it as accessed. That may put the page on a per-CPU list
        // of pages to activate. A page on that list cannot be migrated, so the call may return EBUSY.
        return given(m -> {
            Plan afterFaults = isCachedAndUnmapped(m) ? either(offline, returns("EBUSY")) : offline;
            return readFaults(span.va()).thenAccess(afterFaults, signalName -> returns("EFAULT"));
        });
    }

    /** Whether the page is in the page cache or the swap cache, and this process has no PTE that maps it. */
    private boolean isCachedAndUnmapped(Machine m) {
        Offset offset = m.offset(span.mm(), span.va());
        Pte.Swap entry = m.mm(span.mm()).swap(span.va());
        // Only a mapping of the shmem file has an offset.
        if (offset != null) {
            return m.mm(span.mm()).mapped(span.va()) == null && m.file().resident(offset) != null;
        }
        return entry != null && m.cachedAt(entry.slot()) != null;
    }
}
