package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a step changes the expected content of a page ({@link Machine#stored}) only for a cause, such as a store.
 * {@link ContentInvariants} only compares memory with the expected content, so it would miss a step that wrongly
 * changes both in the same way.
 */
final class ContentChanges {
    static final List<Invariant> ALL = List.of(Invariant.named("ContentChangesAsRequested")
            .says(
                    "A store writes its value, fork and mremap carry content over, and only what a program gives up becomes zero.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> new ContentChanges(step, checks).check()));

    private final TakenStep step;
    private final Machine before;
    private final Machine after;

    private final @Nullable MemoryAccess access;

    private final Checks checks;

    private ContentChanges(TakenStep step, Checks checks) {
        this.step = step;
        this.before = step.before();
        this.after = step.after();
        this.access = MemoryAccess.of(step);
        this.checks = checks;
    }

    private void check() {
        RequestedContent.check(step, access, checks); // the converse: each requested change has happened
        step.forChangedMms(this::checkPrivatePages);
        // States are immutable, so the same object means that nothing in it has changed.
        if (before.file().ghost() != after.file().ghost()) {
            after.file().ghost().forEach(this::checkShmemPage);
        }
    }

    // ---- Private pages

    private void checkPrivatePages(MmId id, Mm mmBefore, Mm mmAfter) {
        if (mmBefore.ghost() == mmAfter.ghost()) {
            return;
        }
        for (Va va : mmBefore.ghost().universe()) {
            if (mmBefore.ghost().get(va) != mmAfter.ghost().get(va)) {
                checkPrivatePage(id, va, privateContent(mmBefore, va), privateContent(mmAfter, va));
            }
        }
    }

    /** A page needs a cause to get other data or tags, and also to become discardable by reclaim. */
    private void checkPrivatePage(MmId id, Va va, Content oldContent, Content newContent) {
        if (!haveSameDataAndTags(oldContent, newContent)) {
            boolean hasCause =
                    isWritten(id, va) || isMovedOrInherited(id, va) || (newContent.isZero() && mayBecomeZero(id, va));
            checks.expect(hasCause, id, va);
        } else if (newContent.discardable() && !oldContent.discardable()) {
            checks.expect(isInMadvFreeRange(id, va) || isMovedOrInherited(id, va), id, va);
        }
    }

    private boolean isWritten(MmId id, Va va) {
        if (step.op() instanceof Dma dma) {
            return Objects.equals(step.pageWrittenBy(dma), before.mm(id).page(va));
        }
        return access != null
                && access.isStore()
                && access.mm().equals(id)
                && access.va().equals(va);
    }

    private boolean isMovedOrInherited(MmId id, Va va) {
        return step.call(id) instanceof Call.Moving mremap ? isMovedBy(mremap, id, va) : isInherited(id, va);
    }

    private boolean isMovedBy(Call.Moving mremap, MmId id, Va va) {
        int distance = MoveRanges.distance(mremap); // the new address minus the old address
        boolean isDestination = va.isIn(mremap.to(), mremap.size());
        Va source = isDestination ? va.plus(-distance) : va;
        if (!MoveRanges.isMoved(mremap, source)) {
            return false;
        }
        Va destination = source.plus(distance);
        return haveSameDataAndTags(privateContent(before.mm(id), source), privateContent(after.mm(id), destination));
    }

    private boolean isInherited(MmId child, Va va) {
        MmId parent = before.mms().first(mm -> isForkingInto(mm, child));
        return parent != null && haveSameDataAndTags(before.stored(parent, va), after.stored(child, va));
    }

    private static boolean isForkingInto(Mm parent, MmId child) {
        return parent.call() instanceof Call.Forking fork && fork.child().equals(child);
    }

    /** Whether the program has allowed the page to become zero: by {@code MADV_FREE}, or by unmapping it. */
    private boolean mayBecomeZero(MmId id, Va va) {
        if (before.stored(id, va).discardable() || isInMadvFreeRange(id, va)) {
            return true;
        }
        Call call = step.call(id);
        boolean isZapped = call instanceof Call.Zapping zap && va.isBetween(zap.first(), zap.last());
        // Until mremap moves its first PTE, next() is null. Meanwhile it unmaps its destination, and any cut-off tail.
        boolean isUnmappedByMremap =
                call instanceof Call.Moving move && move.next() == null && MoveRanges.isUnmapped(move, va);
        // ReplaceFolio is MADV_DONTNEED of a range, followed by a fault that maps a new large folio there.
        boolean isReplaced = step.op() instanceof ReplaceFolio replace
                && replace.mm().equals(id)
                && va.isIn(replace.va(), 1 << replace.order());
        return isZapped || isUnmappedByMremap || isReplaced;
    }

    private boolean isInMadvFreeRange(MmId id, Va va) {
        if (step.op() instanceof Batch.Free advice && advice.mm().equals(id)) {
            Pfn page = before.mm(id).page(advice.va());
            return page != null && va.isIn(advice.va(), before.pagesOf(page).size());
        }
        return step.op() instanceof LazyFree.Mark advice
                && advice.mm().equals(id)
                && advice.va().equals(va);
    }

    private Content privateContent(Mm mm, Va va) {
        Content content = mm.ghost().get(va);
        return content == null ? before.zeroContent() : content;
    }

    // ---- Pages of the shmem file

    /** A page of the shmem file may change only by a store, by DMA or by a punched hole. */
    private void checkShmemPage(Offset offset, Content newContent) {
        if (newContent.equals(before.file().ghost().at(offset))) {
            return;
        }
        boolean isStoredTo =
                access != null && access.isStore() && Objects.equals(offset, before.offset(access.mm(), access.va()));
        Pfn page = before.file().resident(offset);
        boolean isDmaTarget = step.op() instanceof Dma dma && page != null && page.equals(step.pageWrittenBy(dma));
        boolean isPunched = step.op() instanceof Punch punch && punch.off().equals(offset);
        checks.expect(isStoredTo || isDmaTarget || isPunched, offset);
    }

    /** Unlike {@code equals}, ignores whether the contents are discardable. */
    static boolean haveSameDataAndTags(Content first, Content second) {
        return first.data() == second.data() && first.tags().equals(second.tags());
    }
}
