package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.byRelease;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.orFailing;
import static dev.pagetwin.checker.litmus.plan.Plans.repeat;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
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
import dev.pagetwin.spec.op.vma.Mremap;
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
import java.util.function.UnaryOperator;

/**
 * Builds the {@link Plan}s of the calls that change VMAs and processes: mmap, munmap, mprotect, mremap, fork and exit.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code WAIT} waits for another task.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code repeat(a)} runs {@code a} for as long as it can run.
 *   <li>{@code repeatWhile(test, a)} runs {@code a} for as long as the test holds.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}.
 *   <li>{@code either(a, b)} explores both {@code a} and {@code b}, since Linux may do either.
 *   <li>{@code byRelease(a, b)} runs {@code a} for Linux 6.12, and {@code b} for Linux 7.3.
 *   <li>{@code orFailing(a, b)} runs {@code a}. If the test injects allocation failures, it also explores
 *       {@code b}, the failing case.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 *
 * <p>The plans imitate the executor, which makes a test's calls on a real kernel. In particular, a call that has failed
 * because of an injected allocation failure is made again.
 *
 * <p>A {@link Span} is a range of pages in one process. In the specification, a long call begins with one operation,
 * such as {@code Munmap}, which records the range. Further operations, such as {@code Zap}, then each handle the next
 * PTE or batch of that range, and are rejected once none is left.
 */
final class VmaPlans {
    private VmaPlans() {}

    /** The protection that the call's argument {@code prot} asks for. */
    static Prot prot(Call call) {
        return Prot.valueOf(call.word(Arg.PROT).toUpperCase(Locale.ROOT));
    }

    /** mmap with {@code MAP_FIXED}, which first unmaps the range. */
    static Plan mmap(Call call, Span span) {
        Op map = call.is(Arg.MAP, "shared")
                ? new Shmem.Mmap(
                        span.mm(), span.va(), span.len(), Offset.of(call.get(Arg.OFF)), prot(call), call.has(Arg.MTE))
                : new Mmap(span.mm(), span.va(), span.len(), prot(call), call.has(Arg.MTE));
        return sequence(munmap(span), take(map));
    }

    /** munmap: for each mapped part of the range, removes its VMAs and zaps its PTEs. Holes are skipped. */
    static Plan munmap(Span span) {
        return span.whereMapped(part -> sequence(take(new Munmap(part.mm(), part.va(), part.len())), zap(part.mm())));
    }

    /** Unmaps the whole address space of a process. */
    static Plan munmapAll(MmId mm) {
        return given(m -> munmap(new Span(mm, Va.of(0), m.bounds().vas())));
    }

    /** {@code MADV_DONTNEED}: zaps the PTEs of the range, and keeps its VMAs. */
    static Plan dontneed(Span span) {
        return sequence(take(new Madvise(span.mm(), span.va(), span.len(), Advice.DONTNEED)), zap(span.mm()));
    }

    /** exit: ends the process and zaps its PTEs. The model's last process cannot exit, so it only unmaps everything. */
    static Plan exit(MmId mm) {
        return first(sequence(take(new Exit(mm)), zap(mm)), munmapAll(mm));
    }

    /** Zaps the PTEs that the current call has still to remove, in batches where possible. */
    private static Plan zap(MmId mm) {
        return repeat(first(take(new Batch.Zap(mm)), take(new Zap(mm))));
    }

    /** mprotect on a mapped range. Linux takes one VMA at a time, and skips a VMA whose flags do not change. */
    static Plan mprotect(Span span, Prot prot, boolean mte) {
        MmId mm = span.mm();
        // One step for a single PTE: clear the tags of its page if that is due, and otherwise change the PTE.
        Plan single = first(take(new Mprotect.ClearTags(mm)), take(new Mprotect.ChangePte(mm)));
        return span.eachVma((vma, part) -> {
            boolean addsMte = mte && !vma.mte();
            if (vma.prot() == prot && !addsMte) {
                return DONE;
            }
            return sequence(
                    take(new Mprotect(mm, part.va(), part.len(), prot, mte)),
                    pteLoop(new Batch.Protect(mm), single, Plans::repeat),
                    // If the call adds PROT_MTE in the middle of a folio, these PTEs may now form a contpte block (a
                    // run of PTEs that share one TLB entry) with their neighbours. The model may differ from Linux 7.3
                    // in that.
                    when(
                            m -> addsMte && continuesFolio(m, part),
                            byRelease(DONE, meets(PlanLimit.FOLD_AFTER_TAGGING))));
        });
    }

    /**
     * Whether the first page of the range and the page before it belong to one folio, and have the same protection and
     * tagging.
     */
    private static boolean continuesFolio(Machine m, Span span) {
        Pte.Present first = m.mm(span.mm()).present(span.va());
        Pte.Present before = span.va().index() == 0
                ? null
                : m.mm(span.mm()).present(span.va().plus(-1));
        return first != null
                && before != null
                && m.head(first.page()).equals(m.head(before.page()))
                && first.prot() == before.prot()
                && first.tagged() == before.tagged();
    }

    /**
     * The PTE loop of mprotect or mremap. Linux 7.3 handles the PTEs of a large folio in batches. Linux 6.12 handles
     * them one by one.
     *
     * @param batch the operation that handles the next batch of PTEs
     * @param single the plan that handles the next single PTE
     * @param loop turns the plan for one round into the whole loop
     */
    private static Plan pteLoop(Op batch, Plan single, UnaryOperator<Plan> loop) {
        // Without any large folio the releases do not differ. With one, 7.3 tries a batch first in each round.
        return when(
                m -> m.folios().any(Folio::large),
                byRelease(loop.apply(single), loop.apply(first(take(batch), single))),
                loop.apply(single));
    }

    /**
     * mremap: unmaps the destination, and moves the PTEs. After an injected failure the PTEs are moved back, and the
     * call is made again.
     */
    static Plan mremap(Call call, Span span) {
        MmId mm = span.mm();
        // Null if the range stays where it is.
        Va to = call.get(Arg.TO) == call.va() ? null : Va.of(call.get(Arg.TO));
        Op begin = new Mremap(mm, span.va(), span.len(), call.destination().len(), to);
        return given(m -> {
            // The reason why the model refuses the mremap, or null.
            Rejection rejection = begin.guard(m);
            if (rejection != null) {
                return switch (rejection) {
                    case MMAP_LOCKED -> WAIT;
                    case NOT_MAPPED -> returns("EFAULT");
                    case ALREADY_MAPPED -> returns("ENOMEM");
                    case OVERLAPS -> mremapInTwoMoves(m, call);
                    default -> lacks("an mremap that is " + rejection.text());
                };
            }
            return moveRange(m, call, span, begin);
        });
    }

    /** The steps of an mremap whose first operation, {@code begin}, is accepted in the state {@code m}. */
    private static Plan moveRange(Machine m, Call call, Span span, Op begin) {
        MmId mm = span.mm();
        Op batch = new Batch.Move(mm);
        Plan single = take(new Mremap.MovePte(mm, Op.Alloc.OK));
        // After the failure, the same steps move the PTEs back.
        Plan failAndRollBack =
                sequence(take(new Mremap.MovePte(mm, Op.Alloc.FAILS)), pteLoop(batch, single, Plans::repeat));
        Plan afterFailure = sequence(failAndRollBack, mremap(call, span));
        Plan afterSuccess =
                call.has(Arg.DONTUNMAP) ? keepSourceMapped(span, m.mm(mm).vmas().at(span.va())) : DONE;
        Plan moveAll = pteLoop(batch, single, moveNext -> moveOrFail(moveNext, afterSuccess, afterFailure));
        // Begin the call, zap the old PTEs of the destination and of a truncated tail, and then move the PTEs.
        return sequence(take(begin), zap(mm), repeat(take(new Mremap.Clear(mm))), moveAll);
    }

    /**
     * Moves PTEs until none is left, and then runs {@code afterSuccess}. Before each PTE or batch, an injected failure
     * may lead to {@code afterFailure} instead: in Linux, {@code move_page_tables} can fail wherever it needs a new
     * page table.
     */
    private static Plan moveOrFail(Plan moveNext, Plan afterSuccess, Plan afterFailure) {
        Plan moveOneAndGoOn = sequence(moveNext, given(m -> moveOrFail(moveNext, afterSuccess, afterFailure)));
        // Once no PTE is left, neither a move nor its failure can run, and afterSuccess follows.
        return first(orFailing(moveOneAndGoOn, afterFailure), afterSuccess);
    }

    /**
     * An mremap whose source and destination overlap. Linux refuses that, so the executor moves the pages to a
     * temporary address, and from there to the destination. The plan uses the highest temporary address at which each
     * page keeps its offset in a folio.
     */
    private static Plan mremapInTwoMoves(Machine m, Call call) {
        int folioPages = 1 << m.bounds().order();
        int pagesAbove = m.bounds().vas() - call.range().end();
        int distance = pagesAbove / folioPages * folioPages; // rounded down to whole folios
        int temporary = call.va() + distance;
        Call toTemporary = call.with(Arg.TO, temporary).with(Arg.SHRINK, 0);
        Call toDestination = call.with(Arg.VA, temporary);
        Span temporarySpan = Span.of(toDestination);
        boolean isFree = temporary >= call.destination().end()
                && temporarySpan.pages().stream()
                        .noneMatch(m.mm(temporarySpan.mm()).vmas()::has);
        if (!isFree || call.has(Arg.GROW) || call.has(Arg.DONTUNMAP)) {
            return lacks("this mremap to an overlapping range");
        }
        return sequence(mremap(toTemporary, Span.of(call)), mremap(toDestination, temporarySpan));
    }

    /**
     * {@code MREMAP_DONTUNMAP}: the source stays mapped and empty. The model maps it anew, which works only for a
     * private anonymous VMA that is not locked and has no fork advice.
     */
    private static Plan keepSourceMapped(Span span, Vma vma) {
        // This constructor makes a private anonymous VMA with no other attributes.
        boolean canBeMappedAnew = vma.equals(new Vma(vma.prot(), vma.mte()));
        return canBeMappedAnew
                ? take(new Mmap(span.mm(), span.va(), span.len(), vma.prot(), vma.mte()))
                : lacks("dontunmap=yes on a shared, locked or advised VMA");
    }

    /**
     * fork: copies the PTEs one by one or in batches. After an injected failure the child is torn down, and the call is
     * made again.
     */
    static Plan fork(MmId mm, MmId child) {
        Plan failAndTearDown = sequence(take(new Fork.CopyPte(mm, Op.Alloc.FAILS)), zap(child));
        Plan sharePage = orFailing(take(new Fork.CopyPte(mm, Op.Alloc.OK)), failAndTearDown);
        // Allocation.page() picks a free frame for the copy. If that allocation fails, the child is torn down too.
        Plan copyPage = Allocation.page(page -> new ForkCopy(mm, page), /* afterFailure= */ zap(child));
        // For the next PTE: share a whole batch if possible, or else share one page, or else copy the page.
        Plan copyNext = first(take(new Batch.Fork(mm)), sharePage, copyPage);
        Plan copyAll = repeatWhile(m -> m.beingForked(child), copyOrSkipNextPte(copyNext, mm));
        // A failed fork leaves no child, so it is repeated until the child exists.
        return repeatWhile(m -> !m.alive(child), sequence(take(new Fork(mm, child)), copyAll));
    }

    /**
     * Copies the next PTE of a fork, or skips it. Linux copies no PTEs of a VMA without an {@code anon_vma}. A VMA that
     * maps only the zero page normally has no {@code anon_vma}. It does have one if it had a real page earlier, but the
     * model does not remember that. So both cases may have to be explored.
     */
    private static Plan copyOrSkipNextPte(Plan copyNext, MmId mm) {
        Plan skip = take(new ZeroPage.Skip(mm));
        // This lambda is itself a plan. It is written without combinators to get at "choosing", which knows the history
        // of the run. The state m does not record that history.
        return (m, choosing) -> {
            // guard() returns the reason why an operation cannot run, or null if it can.
            boolean cannotSkip = new ZeroPage.Skip(mm).guard(m) != null;
            if (cannotSkip) {
                return copyNext.next(m, choosing);
            }
            // The fork in progress. fork.next() is the address of the next PTE to copy.
            Forking fork = m.call(mm, Forking.class);
            IdMap<Va, Pte> ptes = m.mm(mm).ptes();
            List<Va> populated = Span.ofVma(m, mm, fork.next()).pages().stream()
                    .filter(ptes::has)
                    .toList();
            Plan plan;
            boolean mapsOnlyZeroPage = populated.stream().allMatch(va -> ptes.at(va) instanceof Pte.Zero);
            if (!mapsOnlyZeroPage) {
                plan = copyNext;
            } else if (!populated.get(0).equals(fork.next())) {
                // This is not the VMA's first PTE. Copy it only if the first PTE was copied.
                plan = m.mm(fork.child()).ptes().has(populated.get(0)) ? copyNext : skip;
            } else {
                // This is the first PTE. The VMA can have an anon_vma only if the run has allocated a page before.
                plan = choosing.hasAllocatedPages() ? either(skip, copyNext) : skip;
            }
            return plan.next(m, choosing);
        };
    }

    /** {@code MADV_DONTFORK}, {@code MADV_WIPEONFORK} and their opposites. */
    static Plan adviseFork(Span span, ForkAdvice advice) {
        // advise() runs the second lambda on each mapped part. The first lambda says which VMAs end the call with
        // EINVAL: a shared VMA refuses MADV_WIPEONFORK.
        return span.advise(
                vma -> advice == ForkAdvice.WIPEONFORK && vma.shared(),
                part -> take(new MadviseFork(part.mm(), part.va(), part.len(), advice)));
    }
}
