package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.repeat;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;

/** Builds the {@link Plan} of mremap(2). As the executor does, it repeats a call that an injected failure has ended. */
final class MremapPlans {
    private MremapPlans() {}

    static Plan mremap(Call call, PageRange range) {
        MmId mm = range.mm();
        boolean staysInPlace = call.get(Arg.TO) == call.va();
        Va to = staysInPlace ? null : Va.of(call.get(Arg.TO)); // without a new address, Mremap resizes in place
        Op begin = new Mremap(mm, range.va(), range.len(), call.destination().len(), to);
        return withState(m -> {
            Rejection rejection = begin.guard(m);
            if (rejection != null) {
                return switch (rejection) {
                    case MMAP_LOCKED -> WAIT;
                    case NOT_MAPPED -> endCallWith("EFAULT");
                    case ALREADY_MAPPED -> endCallWith("ENOMEM"); // another mapping leaves no room to grow in place
                    case OVERLAPS -> mremapInTwoMoves(m, call);
                    default -> unsupported("an mremap that is " + rejection.text());
                };
            }
            return moveRange(m, call, range, begin);
        });
    }

    private static Plan moveRange(Machine m, Call call, PageRange range, Op begin) {
        MmId mm = range.mm();
        Plan afterSuccess = call.has(Arg.DONTUNMAP)
                ? keepSourceMapped(range, m.mm(mm).vmas().at(range.va()))
                : DO_NOTHING;
        // This recursion ends: mremap() builds its steps only when the retry is reached.
        Plan failAndRetry = sequence(failAndMoveBack(mm), mremap(call, range));
        Plan zapTailIfShrinkingInPlace = VmaPlans.zapRemainingPtes(mm);
        Plan zapDestinationAndTailIfMoving = repeat(runOp(new Mremap.Clear(mm)));
        Plan movePtes = VmaPlans.oneByOneOrInBatches(
                repeatUnlessFailing(moveNextPte(mm), afterSuccess, failAndRetry),
                repeatUnlessFailing(moveNextBatchOrPte(mm), afterSuccess, failAndRetry));
        return sequence(runOp(begin), zapTailIfShrinkingInPlace, zapDestinationAndTailIfMoving, movePtes);
    }

    /** After a failed move, the model exchanges source and destination, so further moves undo the call. */
    private static Plan failAndMoveBack(MmId mm) {
        Plan moveBack = VmaPlans.oneByOneOrInBatches(repeat(moveNextPte(mm)), repeat(moveNextBatchOrPte(mm)));
        return sequence(runOp(new Mremap.MovePte(mm, Op.Alloc.FAILS)), moveBack);
    }

    private static Plan moveNextPte(MmId mm) {
        return runOp(new Mremap.MovePte(mm, Op.Alloc.OK));
    }

    private static Plan moveNextBatchOrPte(MmId mm) {
        return firstThatCanRun(runOp(new Batch.Move(mm)), moveNextPte(mm));
    }

    /** Each round may inject {@code failure}: {@code move_page_tables} can fail wherever it needs a new page table. */
    private static Plan repeatUnlessFailing(Plan moveNext, Plan afterSuccess, Plan failure) {
        // withState() delays the recursive call until this round has run.
        Plan laterRounds = withState(_ -> repeatUnlessFailing(moveNext, afterSuccess, failure));
        Plan moveOrFail = orInjectedFailure(sequence(moveNext, laterRounds), failure);
        // Once no PTE is left, neither a move nor its failure can run.
        return firstThatCanRun(moveOrFail, afterSuccess);
    }

    /**
     * {@code MREMAP_DONTUNMAP}. The model's mremap always unmaps the source, so this maps it anew. That works only for
     * a private anonymous VMA that is not locked, and has no advice such as {@code MADV_DONTFORK}.
     */
    private static Plan keepSourceMapped(PageRange range, Vma vma) {
        boolean canBeMappedAnew = vma.equals(new Vma(vma.prot(), vma.mte()));
        return canBeMappedAnew
                ? runOp(new Mmap(range.mm(), range.va(), range.len(), vma.prot(), vma.mte()))
                : unsupported("dontunmap=yes on a shared, locked or advised VMA");
    }

    /**
     * Linux refuses an overlapping mremap, so the executor moves the pages through a temporary address. Here that is as
     * high as possible, at a multiple of the largest folio size, so that large folios stay aligned.
     */
    private static Plan mremapInTwoMoves(Machine m, Call call) {
        int folioPages = 1 << m.bounds().order();
        int pagesAboveSource = m.bounds().vas() - call.range().end();
        int distance = pagesAboveSource / folioPages * folioPages; // rounded down to whole folios
        int temporary = call.va() + distance;
        // If the call shrinks the range, only the second move does so.
        Call toTemporary = call.with(Arg.TO, temporary).with(Arg.SHRINK, 0);
        Call toDestination = call.with(Arg.VA, temporary);
        PageRange temporaryRange = PageRange.of(toDestination);
        boolean isTemporaryRangeFree = temporary >= call.destination().end()
                && temporaryRange.pages().stream()
                        .noneMatch(m.mm(temporaryRange.mm()).vmas()::has);
        if (!isTemporaryRangeFree || call.has(Arg.GROW) || call.has(Arg.DONTUNMAP)) {
            return unsupported("this mremap to an overlapping range");
        }
        return sequence(mremap(toTemporary, PageRange.of(call)), mremap(toDestination, temporaryRange));
    }
}
