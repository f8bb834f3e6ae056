package dev.pagetwin.checker.linux.search.strategy.random;

import static dev.pagetwin.checker.linux.search.strategy.random.CallGenerator.defaultCallOn;

import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;

/** Adds a drawn call to a draft, together with the calls that make it useful. Most would do nothing on their own. */
record CallPreparer(ProgramDraft draft, Dice dice) {
    void addWithPreparation(Call call) {
        Call withExpectedError = Errors.withDocumentedError(draft.memory(), call);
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

    private static boolean forbids(Vma vma, CallType type) {
        boolean writes = type.takes(Arg.DATA) || type == CallType.STG || type == CallType.GUEST_STG;
        return type.isMemoryAccess() && !vma.permits(writes ? Vma.Flag.WRITE : Vma.Flag.READ);
    }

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

    private void addUserfaultCall(Call call, Range range, String mode) {
        if (!draft.isSupported(call)) {
            return;
        }
        prepareEmptyRange(range, call, mode);
        boolean registered = draft.tryAdd(
                draft.callGenerator().drawCallOn(CallType.UFFD_REGISTER, range).with(Arg.MODE, mode));
        draft.tryAdd(call);
        boolean unregisters = registered && !mode.equals("wp") && !dice.oneIn(3);
        if (unregisters) {
            draft.tryAdd(defaultCallOn(CallType.UFFD_UNREGISTER, range));
        }
    }

    private void prepareEmptyRange(Range range, Call userfaultCall, String mode) {
        boolean anonymous = draft.memory().vma(range.mm(), range.va()).anonymous();
        if (userfaultCall.type() == CallType.UFFD_MOVE && (dice.oneIn(2) || !anonymous)) {
            boolean sourceTagged =
                    draft.memory().vma(userfaultCall.mm(), userfaultCall.va()).has(Vma.Flag.MTE);
            draft.tryAdd(defaultCallOn(CallType.MMAP, range).with(Arg.MTE, sourceTagged));
        } else if (!dice.oneIn(4)) {
            // MADV_REMOVE also drops the pages from the page cache, where a minor fault needs them.
            boolean removed = !mode.equals("minor") && draft.tryAdd(defaultCallOn(CallType.REMOVE, range));
            if (!removed) {
                draft.tryAdd(defaultCallOn(CallType.DONTNEED, range));
            }
        }
    }

    private void addInWpMode(Call call, Vma vma) {
        boolean added = vma.has(Vma.Flag.UFFD_WP) && draft.tryAdd(call);
        if (!added) {
            Range registered = dice.oneIn(3) ? draft.callGenerator().wholeVma(call) : call.range();
            draft.tryAdd(defaultCallOn(CallType.UFFD_REGISTER, registered).with(Arg.MODE, "wp"));
            draft.tryAdd(call);
        }
    }

    private void addOnPinnedPage(Call call) {
        for (int va = 0; va < draft.memory().pages(); va++) {
            if (draft.memory().vma(call.mm(), va).has(Vma.Flag.PINNED)) {
                draft.tryAdd(call.with(Arg.VA, va));
                return;
            }
        }
    }

    /** The draft may drop a call because it spans VMAs, so it is tried again on its first VMA alone. */
    private void addOrShorten(Call call) {
        if (!draft.tryAdd(call)) {
            int restOfVma = draft.callGenerator().wholeVma(call).end() - call.va();
            draft.tryAdd(call.with(Arg.LEN, Math.min(call.len(), restOfVma)));
        }
    }
}
