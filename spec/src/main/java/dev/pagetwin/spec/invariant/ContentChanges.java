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
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the <em>expected content</em> changes only as the program requests. The expected content of a page is the
 * data and tags last stored there. The state keeps it in the {@code ghost} maps, and {@link Machine#stored} reads it.
 * {@link ContentInvariants} only compares memory with the expected content, so it would miss a step that wrongly
 * changes both in the same way.
 *
 * <p>One instance checks one step, in two directions. First, each requested change must have happened. Second, each
 * change must have a cause in the step. A page is <em>discardable</em> after {@code MADV_FREE}: reclaim may zero it.
 *
 * <p>States are immutable and share their unchanged parts, so {@code ==} quickly finds a part that the step has not
 * touched. {@code checks.expect(condition, location...)} records one check. A system call may take several steps, and
 * {@code step.call(id)} is the call that this step begins or continues in an address space.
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

    /** The load or store that the step makes, or null. */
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
        if (access != null) {
            checkStore(access);
        } else if (step.op() instanceof Dma dma) { // a device's write must reach the pinned page
            Pfn page = pinnedPage(dma);
            checks.expect(page != null && after.page(page).data() == dma.data(), dma.mm(), dma.va());
        } else if (step.op() instanceof Punch punch) { // a hole punched in the shmem file must be empty
            checks.expect(!after.file().entries().has(punch.off()), punch.off());
        }
        after.mms().forEach(this::checkCall);
        step.forChangedMms(this::checkPrivateChanges);
        if (before.file().ghost() != after.file().ghost()) {
            after.file().ghost().forEach(this::checkSharedChange);
        }
    }

    // ---- what must change

    /** Checks that a store has reached both the page and the expected content. */
    private void checkStore(MemoryAccess memoryAccess) {
        // The change that the access makes to the content; null for a load.
        UnaryOperator<Content> store = memoryAccess.store();
        if (store != null) {
            Content expected = store.apply(before.stored(memoryAccess.mm(), memoryAccess.va()));
            Page page = after.mappedContent(memoryAccess.mm(), memoryAccess.va());
            boolean isInMemory =
                    memoryAccess.isTagAccess() ? page.tags().equals(expected.tags()) : page.data() == expected.data();
            MmId mm = memoryAccess.mm();
            Va va = memoryAccess.va();
            checks.expect(isInMemory && after.stored(mm, va).equals(expected), mm, va);
        }
    }

    /**
     * Checks the effect of a call in progress. A finished zap (an unmapping of a range) must have left no PTE there.
     * For a fork, the child must have the right content at each address that this step has processed.
     */
    private void checkCall(MmId id, Mm now) {
        Call call = step.call(id);
        if (call instanceof Call.Zapping zap && now.call() == null) { // the zap has ended in this step
            boolean isEmpty = now.ptes().keys().stream().noneMatch(va -> va.isBetween(zap.first(), zap.last()));
            checks.expect(isEmpty, id, zap.first());
        } else if (call instanceof Call.Forking fork && !step.failed()) {
            // next() is the first address that the fork has yet to copy. So this step has copied from the old next() up
            // to the new next(), or up to the end of the address space if the fork has ended.
            int end = now.call() instanceof Call.Forking forkAfter
                    ? forkAfter.next().index()
                    : after.bounds().vas();
            for (int index = fork.next().index(); index < end; index++) {
                Va va = Va.of(index);
                Vma vma = now.vmas().get(va);
                if (vma != null && !vma.shared()) {
                    boolean isInherited = !vma.dontCopy() && !vma.wipeOnFork();
                    Content expected = isInherited ? after.stored(id, va) : after.zeroContent();
                    MmId child = fork.child();
                    checks.expect(after.alive(child) && readsAlike(expected, after.stored(child, va)), child, va);
                }
            }
        }
    }

    // ---- what may change

    /** A page of the shmem file may change only by a store, by DMA or by a punched hole. */
    private void checkSharedChange(Offset offset, Content content) {
        if (!content.equals(before.file().ghost().at(offset))) {
            MemoryAccess memoryAccess = access;
            boolean isStored = memoryAccess != null
                    && memoryAccess.isStore()
                    && Objects.equals(offset, before.offset(memoryAccess.mm(), memoryAccess.va()));
            Pfn page = before.file().resident(offset);
            boolean isDmaTarget = step.op() instanceof Dma dma && page != null && page.equals(pinnedPage(dma));
            boolean isPunched = step.op() instanceof Punch punch && punch.off().equals(offset);
            checks.expect(isStored || isDmaTarget || isPunched, offset);
        }
    }

    /** Checks that the step has a cause for each private page that changes its content, or becomes discardable. */
    private void checkPrivateChanges(MmId id, Mm old, Mm now) {
        if (old.ghost() == now.ghost()) {
            return;
        }
        for (Va va : old.ghost().universe()) { // every address
            if (old.ghost().get(va) != now.ghost().get(va)) {
                Content oldContent = privateContent(old, va);
                Content content = privateContent(now, va);
                if (!readsAlike(oldContent, content)) {
                    boolean hasCause =
                            isWritten(id, va) || isCarriedOver(id, va) || (content.isZero() && isGivenUp(id, va));
                    checks.expect(hasCause, id, va);
                } else if (content.discardable() && !oldContent.discardable()) {
                    checks.expect(isAdvisedFree(id, va) || isCarriedOver(id, va), id, va);
                }
            }
        }
    }

    /** Whether the step stores to this address, by a CPU or by DMA. */
    private boolean isWritten(MmId id, Va va) {
        if (step.op() instanceof Dma dma) {
            return Objects.equals(pinnedPage(dma), before.mm(id).page(va));
        }
        MemoryAccess memoryAccess = access;
        return memoryAccess != null
                && memoryAccess.isStore()
                && memoryAccess.mm().equals(id)
                && memoryAccess.va().equals(va);
    }

    /**
     * Whether the change comes from fork copying the parent's content, or from mremap moving content to or from here.
     */
    private boolean isCarriedOver(MmId id, Va va) {
        if (!(step.call(id) instanceof Call.Moving move)) { // Moving is an mremap
            // Without an mremap, the only source is a parent that is forking this address space.
            MmId parent = before.mms()
                    .first(mm -> mm.call() instanceof Call.Forking fork
                            && fork.child().equals(id));
            return parent != null && readsAlike(before.stored(parent, va), after.stored(id, va));
        }
        int distance = MoveRanges.distance(move); // the new address minus the old address
        // va may be the source or the destination of a moved page. In both cases, find the source. The destination must
        // now have the content that the source had.
        boolean isDestination = va.isIn(move.to(), move.size());
        Va from = isDestination ? va.plus(-distance) : va;
        return MoveRanges.isMoved(move, from)
                && readsAlike(privateContent(before.mm(id), from), privateContent(after.mm(id), from.plus(distance)));
    }

    /** Whether the program has allowed the page to become zero: by {@code MADV_FREE}, or by unmapping it. */
    private boolean isGivenUp(MmId id, Va va) {
        if (before.stored(id, va).discardable() || isAdvisedFree(id, va)) {
            return true;
        }
        Call call = step.call(id);
        boolean isZapped = call instanceof Call.Zapping zap && va.isBetween(zap.first(), zap.last());
        // Before it moves any PTE (next() is null), mremap unmaps its destination, and the tail of a range that
        // shrinks.
        boolean isUnmappedByMremap =
                call instanceof Call.Moving move && move.next() == null && MoveRanges.isUnmapped(move, va);
        // ReplaceFolio is MADV_DONTNEED of a range, followed by a fault that maps a new large folio there.
        boolean isReplaced = step.op() instanceof ReplaceFolio replace
                && replace.mm().equals(id)
                && va.isIn(replace.va(), 1 << replace.order());
        return isZapped || isUnmappedByMremap || isReplaced;
    }

    /** Whether this step is a {@code MADV_FREE} that covers the address. */
    private boolean isAdvisedFree(MmId id, Va va) {
        if (step.op() instanceof Batch.Free advice && advice.mm().equals(id)) { // on a whole large folio
            Pfn page = before.mm(id).page(advice.va());
            return page != null && va.isIn(advice.va(), before.pagesOf(page).size());
        }
        return step.op() instanceof LazyFree.Mark advice // on one page
                && advice.mm().equals(id)
                && advice.va().equals(va);
    }

    /** The page that is pinned for writing at the DMA's address, or null if there is none. */
    private @Nullable Pfn pinnedPage(Dma dma) {
        PinnedPage pin = before.alive(dma.mm()) ? before.mm(dma.mm()).pins().get(dma.va()) : null;
        return pin != null && pin.write() ? pin.page() : null;
    }

    /** The expected content of a private page. It is zero where none is recorded. */
    private Content privateContent(Mm mm, Va va) {
        Content content = mm.ghost().get(va);
        return content == null ? before.zeroContent() : content;
    }

    /** Whether two contents have equal data and tags, even if only one is discardable. */
    private static boolean readsAlike(Content first, Content second) {
        return first.data() == second.data() && first.tags().equals(second.tags());
    }
}
