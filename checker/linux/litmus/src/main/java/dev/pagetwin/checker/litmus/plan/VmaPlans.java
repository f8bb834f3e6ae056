package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.repeat;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;
import static dev.pagetwin.checker.litmus.plan.Plans.withStateAndKernel;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** Builds the {@link Plan}s of mmap, munmap, mprotect, fork and exit. */
final class VmaPlans {
    private VmaPlans() {}

    static Prot requestedProt(Call call) {
        return Prot.valueOf(call.valueText(Arg.PROT).toUpperCase(Locale.ROOT));
    }

    /** mmap with {@code MAP_FIXED}, which first unmaps the range. */
    static Plan mmap(Call call, PageRange range) {
        MmId mm = range.mm();
        Prot prot = requestedProt(call);
        boolean mte = call.has(Arg.MTE);
        Op map = call.is(Arg.MAP, "shared")
                ? new Shmem.Mmap(mm, range.va(), range.len(), Offset.of(call.get(Arg.OFF)), prot, mte)
                : new Mmap(mm, range.va(), range.len(), prot, mte);
        return sequence(munmap(range), runOp(map));
    }

    static Plan munmap(PageRange range) {
        return range.forEachMappedPart(
                part -> sequence(runOp(new Munmap(part.mm(), part.va(), part.len())), zapRemainingPtes(part.mm())));
    }

    static Plan munmapAll(MmId mm) {
        return withState(m -> munmap(new PageRange(mm, Va.of(0), m.bounds().vas())));
    }

    /** {@code MADV_DONTNEED}: zaps the PTEs of the range, and keeps its VMAs. */
    static Plan dontneed(PageRange range) {
        return sequence(
                runOp(new Madvise(range.mm(), range.va(), range.len(), Advice.DONTNEED)), zapRemainingPtes(range.mm()));
    }

    /** The model's last process cannot exit, so it only unmaps everything. */
    static Plan exit(MmId mm) {
        return firstThatCanRun(sequence(runOp(new Exit(mm)), zapRemainingPtes(mm)), munmapAll(mm));
    }

    static Plan zapRemainingPtes(MmId mm) {
        return repeat(firstThatCanRun(runOp(new Batch.Zap(mm)), runOp(new Zap(mm))));
    }

    // ---- mprotect

    /** Linux takes one VMA at a time. */
    static Plan mprotect(PageRange range, Prot prot, boolean mte) {
        return range.forEachVma((vma, part) -> mprotectInOneVma(vma, part, prot, mte));
    }

    private static Plan mprotectInOneVma(Vma vma, PageRange part, Prot prot, boolean mte) {
        boolean addsMte = mte && !vma.mte();
        if (vma.prot() == prot && !addsMte) {
            return DO_NOTHING;
        }
        MmId mm = part.mm();
        // One step for a single PTE: clear the tags of its page if that is still to be done, or else change the PTE.
        Plan nextPte = firstThatCanRun(runOp(new Mprotect.ClearTags(mm)), runOp(new Mprotect.ChangePte(mm)));
        Plan nextBatchOrPte = firstThatCanRun(runOp(new Batch.Protect(mm)), nextPte);
        return sequence(
                runOp(new Mprotect(mm, part.va(), part.len(), prot, mte)),
                oneByOneOrInBatches(repeat(nextPte), repeat(nextBatchOrPte)),
                addsMte ? recordIfContiguousBitIsUnknown(part) : DO_NOTHING);
    }

    /**
     * Once all of a folio has {@code PROT_MTE}, the model may fold its PTEs into a contpte block. Linux 7.3 does not.
     */
    private static Plan recordIfContiguousBitIsUnknown(PageRange newlyTagged) {
        return when(
                m -> startsInMiddleOfFolio(m, newlyTagged),
                onLinux612Or73(DO_NOTHING, recordModelLimit(PlanLimit.FOLD_AFTER_TAGGING)));
    }

    private static boolean startsInMiddleOfFolio(Machine m, PageRange range) {
        Pte.Present first = m.mm(range.mm()).present(range.va());
        if (first == null || range.va().index() == 0) {
            return false;
        }
        Pte.Present before = m.mm(range.mm()).present(range.va().plus(-1));
        return before != null
                && m.head(first.page()).equals(m.head(before.page()))
                && first.prot() == before.prot()
                && first.tagged() == before.tagged();
    }

    /** For mprotect and mremap: Linux 6.12 handles a large folio's PTEs one by one, and 7.3 in batches. */
    static Plan oneByOneOrInBatches(Plan oneByOne, Plan inBatches) {
        // Without any large folio the releases do not differ.
        return when(m -> m.folios().any(Folio::large), onLinux612Or73(oneByOne, inBatches), oneByOne);
    }

    // ---- fork

    /** After an injected failure, the child is torn down, and the fork is tried again. */
    static Plan fork(MmId mm, MmId child) {
        Plan copy = copyNextPte(mm, child);
        Plan copyOrSkip = withStateAndKernel((m, kernel) -> copyOrSkipNextPte(m, kernel, mm, copy));
        Plan copyAll = repeatWhile(m -> m.beingForked(child), copyOrSkip);
        // A failed fork leaves no child, so it is repeated until the child exists.
        return repeatWhile(m -> !m.alive(child), sequence(runOp(new Fork(mm, child)), copyAll));
    }

    /** Shares a batch of PTEs, or else one PTE, or else gives the child its own copy of the page. */
    private static Plan copyNextPte(MmId mm, MmId child) {
        Plan failAndTearDown = sequence(runOp(new Fork.CopyPte(mm, Op.Alloc.FAILS)), zapRemainingPtes(child));
        Plan copyOnePte = orInjectedFailure(runOp(new Fork.CopyPte(mm, Op.Alloc.OK)), failAndTearDown);
        Plan copyPage =
                Allocation.withFreePage(page -> new ForkCopy(mm, page), /* afterFailure= */ zapRemainingPtes(child));
        return firstThatCanRun(runOp(new Batch.Fork(mm)), copyOnePte, copyPage);
    }

    /**
     * Linux skips a VMA that never had a real page, and so has no {@code anon_vma}. For one that now maps only the zero
     * page, the model cannot tell, so it tries both, unless the test has never allocated a page.
     */
    private static Plan copyOrSkipNextPte(Machine m, KernelChoices kernel, MmId mm, Plan copy) {
        Op skipZeroPage = new ZeroPage.Skip(mm);
        boolean isNextPteZeroPage = skipZeroPage.guard(m) == null; // Skip is rejected for any other PTE
        if (!isNextPteZeroPage) {
            return copy;
        }
        Forking fork = m.call(mm, Forking.class);
        Va nextToCopy = fork.next();
        IdMap<Va, Pte> ptes = m.mm(mm).ptes();
        List<Va> populated = PageRange.ofVma(m, mm, nextToCopy).pages().stream()
                .filter(ptes::has)
                .toList();
        boolean mapsOnlyZeroPage = populated.stream().allMatch(va -> ptes.at(va) instanceof Pte.Zero);
        if (!mapsOnlyZeroPage) {
            return copy;
        }
        Plan skip = runOp(skipZeroPage);
        // The choice is made once for each VMA, at its first PTE.
        Va firstOfVma = populated.get(0);
        if (firstOfVma.equals(nextToCopy)) {
            boolean mayHaveAnonVma = kernel.hasAllocatedPages();
            return mayHaveAnonVma ? either(skip, copy) : skip;
        }
        boolean firstWasCopied = m.mm(fork.child()).ptes().has(firstOfVma);
        return firstWasCopied ? copy : skip;
    }

    /** {@code MADV_DONTFORK}, {@code MADV_WIPEONFORK} and their opposites. */
    static Plan adviseFork(PageRange range, ForkAdvice advice) {
        Predicate<Vma> failsWithEinval = vma -> advice == ForkAdvice.WIPEONFORK && vma.shared();
        return range.adviseMappedParts(
                failsWithEinval, part -> runOp(new MadviseFork(part.mm(), part.va(), part.len(), advice)));
    }
}
