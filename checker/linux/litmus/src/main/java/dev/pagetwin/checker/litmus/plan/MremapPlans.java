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

/**
 * Builds the {@link Plan} of mremap(2), which says which operations of the specification (the model) this call of a
 * litmus test runs. On a real kernel, a program called the executor makes the test's calls. It repeats an mremap that
 * has failed because the test injected an allocation failure. The plan does the same.
 *
 * <p>In the specification, an mremap begins with the operation {@code Mremap}, which records the range. Further
 * operations, such as {@code MovePte}, then each handle the next PTE or batch of that range, and are rejected once none
 * is left.
 *
 * <p>{@code sequence}, {@code runOp} and the other combinators come from {@link Plans}. {@code m} is always the state
 * of the model.
 */
final class MremapPlans {
    private MremapPlans() {}

    /**
     * mremap: unmaps the destination, and moves the PTEs. After an injected failure the PTEs are moved back, and the
     * call is made again.
     */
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

    /** The steps of an mremap whose first operation, {@code begin}, is accepted in the state {@code m}. */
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

    /** Fails to move the next PTE. The model then exchanges source and destination, so further moves undo the call. */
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

    /**
     * Repeats {@code moveNext} until no PTE is left, and then runs {@code afterSuccess}. In each round, a test may
     * inject {@code failure} instead: in Linux, {@code move_page_tables} can fail wherever it needs a new page table.
     */
    private static Plan repeatUnlessFailing(Plan moveNext, Plan afterSuccess, Plan failure) {
        // withState() delays the recursive call until this round has run.
        Plan laterRounds = withState(_ -> repeatUnlessFailing(moveNext, afterSuccess, failure));
        Plan moveOrFail = orInjectedFailure(sequence(moveNext, laterRounds), failure);
        // Once no PTE is left, neither a move nor its failure can run.
        return firstThatCanRun(moveOrFail, afterSuccess);
    }

    /**
     * {@code MREMAP_DONTUNMAP}: the source stays mapped and empty. The model's mremap always unmaps the source, so the
     * plan maps it anew. That works only for a private anonymous VMA that is not locked, and has no advice such as
     * {@code MADV_DONTFORK}.
     */
    private static Plan keepSourceMapped(PageRange range, Vma vma) {
        // This constructor makes a private anonymous VMA with no other attributes.
        boolean canBeMappedAnew = vma.equals(new Vma(vma.prot(), vma.mte()));
        return canBeMappedAnew
                ? runOp(new Mmap(range.mm(), range.va(), range.len(), vma.prot(), vma.mte()))
                : unsupported("dontunmap=yes on a shared, locked or advised VMA");
    }

    /**
     * An mremap whose source and destination overlap. Linux refuses that, so the executor moves the pages to a
     * temporary address, and from there to the destination. The plan puts the temporary range as high as possible. It
     * moves the pages up by a multiple of the largest folio size, so that large folios stay aligned.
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
