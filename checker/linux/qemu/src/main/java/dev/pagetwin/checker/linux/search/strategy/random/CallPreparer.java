package dev.pagetwin.checker.linux.search.strategy.random;

import static dev.pagetwin.checker.linux.search.strategy.random.CallGenerator.defaultCallOn;

import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;

/**
 * Adds a randomly drawn call to a test program, together with the calls that make it useful. Most random calls would do
 * nothing on their own. For example, {@code UFFDIO_COPY} needs a range that is mapped, empty and registered with
 * userfaultfd.
 *
 * @param draft the program so far. Its {@code tryAdd} appends a call and returns true. If the specification does not
 *     define the call at that place, or the kernel does not support it, {@code tryAdd} drops it and returns false.
 */
record CallPreparer(ProgramDraft draft, Dice dice) {
    /**
     * Adds a drawn call, or other calls that are more useful in its place.
     *
     * <ul>
     *   <li>A call that must fail in this state is sometimes added with the error that it must return.
     *   <li>A call whose first page is unmapped is usually replaced by an mmap.
     *   <li>A load or store that the VMA forbids is often preceded by a call that allows the access.
     * </ul>
     */
    void addWithPreparation(Call call) {
        Call withExpectedError = Errors.withDocumentedError(draft.memory(), call);
        // Arg.ERROR is set only if the call must fail.
        if (withExpectedError.has(Arg.ERROR) && dice.oneIn(4)) {
            boolean added = draft.tryAdd(withExpectedError);
            if (added) {
                return;
            }
        }
        Vma vma = draft.memory().vma(call.mm(), call.va());
        boolean needsVma = call.type().takes(Arg.VA) && call.type() != CallType.MMAP;
        boolean preparesVma = needsVma && !dice.oneIn(8);
        if (preparesVma && !vma.mapped()) {
            draft.tryAdd(draft.callGenerator().drawCallOn(CallType.MMAP, call.range()));
            return;
        }
        if (preparesVma && forbids(vma, call.type()) && dice.oneIn(2)) {
            // With its default arguments, the mprotect makes the VMA readable and writable.
            CallType allowingCall = vma.has(Vma.Flag.GUARD) ? CallType.GUARD_REMOVE : CallType.MPROTECT;
            draft.tryAdd(defaultCallOn(allowingCall, draft.callGenerator().wholeVma(call)));
        }
        addWithPrerequisites(call, vma);
    }

    /** Whether a type of call is an access that the VMA does not permit. */
    private static boolean forbids(Vma vma, CallType type) {
        // A call writes if it stores data, or if it stores an MTE tag with the instruction STG.
        boolean writes = type.takes(Arg.DATA) || type == CallType.STG || type == CallType.GUEST_STG;
        return type.isMemoryAccess() && !vma.permits(writes ? Vma.Flag.WRITE : Vma.Flag.READ);
    }

    /** Adds a call after the calls that its type needs. {@code vma} is the VMA at the call's first page. */
    private void addWithPrerequisites(Call call, Vma vma) {
        switch (call.type()) {
            case UFFD_MOVE -> {
                // UFFDIO_MOVE needs anonymous pages, and a destination that does not overlap them. The destination must
                // be registered, but the mode does not matter.
                if (vma.anonymous() && !call.range().overlaps(call.destination())) {
                    addUserfaultCall(call, call.destination(), dice.oneIn(2) ? "wp" : "missing");
                }
            }
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON ->
                addUserfaultCall(call, call.range(), call.has(Arg.WP) ? "missing+wp" : "missing");
            case UFFD_CONTINUE -> addUserfaultCall(call, call.range(), "minor");
            case UFFD_PROTECT, UFFD_SCAN -> addInWpMode(call, vma);
            case NUMA_SCAN -> {
                // NUMA balancing mostly skips a page on the caller's own node, 0. So the pages of the previous call are
                // first migrated to node 1.
                draft.tryAdd(defaultCallOn(CallType.MIGRATE, draft.accessiblePart(draft.lastRange()))
                        .with(Arg.NODE, 1));
                draft.tryAdd(call);
            }
            case FORK -> {
                // A program has a fixed set of process numbers. The process that has the child's number must exit
                // first.
                draft.tryAdd(Call.of(CallType.EXIT).with(Arg.MM, call.get(Arg.CHILD)));
                draft.tryAdd(call);
            }
            // A DMA call writes to a page that an earlier call has pinned.
            case DMA -> addOnPinnedPage(call);
            default -> addOrShorten(call);
        }
    }

    /**
     * Adds a userfaultfd call that fills {@code range}. Before it come calls that empty the range and register it. The
     * {@code mode} of the registration is {@code missing}, {@code wp}, {@code missing+wp} or {@code minor}.
     */
    private void addUserfaultCall(Call call, Range range, String mode) {
        if (!draft.isSupported(call)) {
            return;
        }
        prepareEmptyRange(range, call, mode);
        boolean registered = draft.tryAdd(
                draft.callGenerator().drawCallOn(CallType.UFFD_REGISTER, range).with(Arg.MODE, mode));
        draft.tryAdd(call);
        // A range in the mode "wp" stays registered. In the other modes, it is usually unregistered again.
        boolean unregisters = registered && !mode.equals("wp") && !dice.oneIn(3);
        if (unregisters) {
            draft.tryAdd(defaultCallOn(CallType.UFFD_UNREGISTER, range));
        }
    }

    /** Usually adds a call that removes the pages from a range, so that {@code userfaultCall} can fill the range. */
    private void prepareEmptyRange(Range range, Call userfaultCall, String mode) {
        boolean anonymous = draft.memory().vma(range.mm(), range.va()).anonymous();
        if (userfaultCall.type() == CallType.UFFD_MOVE && (dice.oneIn(2) || !anonymous)) {
            // The destination becomes a new anonymous VMA, with PROT_MTE if the source has that flag.
            boolean sourceTagged =
                    draft.memory().vma(userfaultCall.mm(), userfaultCall.va()).has(Vma.Flag.MTE);
            draft.tryAdd(defaultCallOn(CallType.MMAP, range).with(Arg.MTE, sourceTagged));
        } else if (!dice.oneIn(4)) {
            // Prefer MADV_REMOVE, which also drops the pages from the page cache. But a minor fault needs the pages in
            // the cache, so the mode "minor" always uses MADV_DONTNEED.
            boolean removed = !mode.equals("minor") && draft.tryAdd(defaultCallOn(CallType.REMOVE, range));
            if (!removed) {
                draft.tryAdd(defaultCallOn(CallType.DONTNEED, range));
            }
        }
    }

    /** Adds a call that needs userfaultfd's write-protect mode, and registers its range first if need be. */
    private void addInWpMode(Call call, Vma vma) {
        boolean added = vma.has(Vma.Flag.UFFD_WP) && draft.tryAdd(call);
        if (!added) {
            Range registered = dice.oneIn(3) ? draft.callGenerator().wholeVma(call) : call.range();
            draft.tryAdd(defaultCallOn(CallType.UFFD_REGISTER, registered).with(Arg.MODE, "wp"));
            draft.tryAdd(call);
        }
    }

    /** Adds a call on the first pinned page of its process. Adds nothing if no page is pinned. */
    private void addOnPinnedPage(Call call) {
        for (int va = 0; va < draft.memory().pages(); va++) {
            if (draft.memory().vma(call.mm(), va).has(Vma.Flag.PINNED)) {
                draft.tryAdd(call.with(Arg.VA, va));
                return;
            }
        }
    }

    /** Adds a call. If the draft drops it, perhaps because it spans VMAs, it is tried again on its first VMA alone. */
    private void addOrShorten(Call call) {
        if (!draft.tryAdd(call)) {
            int restOfVma = draft.callGenerator().wholeVma(call).end() - call.va();
            draft.tryAdd(call.with(Arg.LEN, Math.min(call.len(), restOfVma)));
        }
    }
}
