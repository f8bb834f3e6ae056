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
 * The expected content follows the program's requests. {@link ContentInvariants} compares memory with the expected
 * content, so it misses an operation that gets both wrong alike.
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
        if (access != null) {
            checkStore(access);
        } else if (step.op() instanceof Dma dma) {
            Pfn page = pinnedPage(dma);
            checks.expect(page != null && after.page(page).data() == dma.data(), dma.mm(), dma.va());
        } else if (step.op() instanceof Punch punch) {
            checks.expect(!after.file().entries().has(punch.off()), punch.off());
        }
        after.mms().forEach(this::checkCall);
        step.forChangedMms(this::checkPrivateChanges);
        if (before.file().ghost() != after.file().ghost()) {
            after.file().ghost().forEach(this::checkSharedChange);
        }
    }

    // ---- what must change

    private void checkStore(MemoryAccess at) {
        UnaryOperator<Content> store = at.store();
        if (store != null) {
            Content expected = store.apply(before.stored(at.mm(), at.va()));
            Page page = after.mappedContent(at.mm(), at.va());
            boolean isInMemory =
                    at.isTagAccess() ? page.tags().equals(expected.tags()) : page.data() == expected.data();
            checks.expect(isInMemory && after.stored(at.mm(), at.va()).equals(expected), at.mm(), at.va());
        }
    }

    /** A zap ends with its range empty, and a child has its content wherever fork has just passed. */
    private void checkCall(MmId id, Mm now) {
        Call call = step.call(id);
        if (call instanceof Call.Zapping zap && now.call() == null) {
            checks.expect(
                    now.ptes().keys().stream().noneMatch(va -> va.isBetween(zap.first(), zap.last())), id, zap.first());
        } else if (call instanceof Call.Forking fork && !step.failed()) {
            int end = now.call() instanceof Call.Forking rest
                    ? rest.next().index()
                    : after.bounds().vas();
            for (int index = fork.next().index(); index < end; index++) {
                Va va = Va.of(index);
                Vma vma = now.vmas().get(va);
                if (vma != null && !vma.shared()) {
                    Content expected =
                            !vma.dontCopy() && !vma.wipeOnFork() ? after.stored(id, va) : after.zeroContent();
                    checks.expect(
                            after.alive(fork.child()) && readsAlike(expected, after.stored(fork.child(), va)),
                            fork.child(),
                            va);
                }
            }
        }
    }

    // ---- what may change

    private void checkSharedChange(Offset offset, Content content) {
        if (!content.equals(before.file().ghost().at(offset))) {
            MemoryAccess at = access;
            boolean isStored = at != null && at.isStore() && Objects.equals(offset, before.offset(at.mm(), at.va()));
            Pfn page = before.file().resident(offset);
            boolean isDmaTarget = step.op() instanceof Dma dma && page != null && page.equals(pinnedPage(dma));
            boolean isPunched = step.op() instanceof Punch punch && punch.off().equals(offset);
            checks.expect(isStored || isDmaTarget || isPunched, offset);
        }
    }

    private void checkPrivateChanges(MmId id, Mm old, Mm now) {
        if (old.ghost() == now.ghost()) {
            return;
        }
        for (Va va : old.ghost().universe()) {
            if (old.ghost().get(va) != now.ghost().get(va)) {
                Content oldContent = privateContent(old, va);
                Content content = privateContent(now, va);
                if (!readsAlike(oldContent, content)) {
                    checks.expect(
                            isWritten(id, va) || isCarriedOver(id, va) || content.isZero() && isGivenUp(id, va),
                            id,
                            va);
                } else if (content.discardable() && !oldContent.discardable()) {
                    checks.expect(isAdvisedFree(id, va) || isCarriedOver(id, va), id, va);
                }
            }
        }
    }

    private boolean isWritten(MmId id, Va va) {
        if (step.op() instanceof Dma dma) {
            return Objects.equals(pinnedPage(dma), before.mm(id).page(va));
        }
        MemoryAccess at = access;
        return at != null && at.isStore() && at.mm().equals(id) && at.va().equals(va);
    }

    /** Whether a page gets its content from the parent, or is one end of a move that keeps the content. */
    private boolean isCarriedOver(MmId id, Va va) {
        if (!(step.call(id) instanceof Call.Moving move)) {
            MmId parent = before.mms()
                    .first(mm -> mm.call() instanceof Call.Forking fork
                            && fork.child().equals(id));
            return parent != null && readsAlike(before.stored(parent, va), after.stored(id, va));
        }
        int distance = MoveRanges.distance(move);
        Va from = va.isIn(move.to(), move.size()) ? va.plus(-distance) : va;
        return MoveRanges.isMoved(move, from)
                && readsAlike(privateContent(before.mm(id), from), privateContent(after.mm(id), from.plus(distance)));
    }

    private boolean isGivenUp(MmId id, Va va) {
        Call call = step.call(id);
        return before.stored(id, va).discardable()
                || isAdvisedFree(id, va)
                || call instanceof Call.Zapping zap && va.isBetween(zap.first(), zap.last())
                || call instanceof Call.Moving move && move.next() == null && MoveRanges.isUnmapped(move, va)
                || step.op() instanceof ReplaceFolio replace
                        && replace.mm().equals(id)
                        && va.isIn(replace.va(), 1 << replace.order());
    }

    private boolean isAdvisedFree(MmId id, Va va) {
        if (step.op() instanceof Batch.Free advice && advice.mm().equals(id)) {
            Pfn page = before.mm(id).page(advice.va());
            return page != null && va.isIn(advice.va(), before.pagesOf(page).size());
        }
        return step.op() instanceof LazyFree.Mark advice
                && advice.mm().equals(id)
                && advice.va().equals(va);
    }

    /** The page that a device may write to, or null. */
    private @Nullable Pfn pinnedPage(Dma dma) {
        PinnedPage pin = before.alive(dma.mm()) ? before.mm(dma.mm()).pins().get(dma.va()) : null;
        return pin != null && pin.write() ? pin.page() : null;
    }

    private Content privateContent(Mm mm, Va va) {
        Content content = mm.ghost().get(va);
        return content == null ? before.zeroContent() : content;
    }

    private static boolean readsAlike(Content first, Content second) {
        return first.data() == second.data() && first.tags().equals(second.tags());
    }
}
