package dev.pagetwin.checker.model.twin.cleanup;

import static dev.pagetwin.checker.model.twin.cleanup.StepChooser.ORDER_0;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the next step that brings work in progress nearer to its end. Such work is a <em>call</em> (a system call or
 * page fault of a process), or the reclaim or migration of a locked folio. {@link KernelGoals} uses this to let the
 * kernel finish what it has begun.
 *
 * <p>An expression such as {@code new Batch.Zap(mm)} only describes a candidate step, and runs nothing. The {@link
 * StepChooser} returns the first candidate that is possible in the specification's state {@code m}, or null. For a step
 * that needs a new page, it also picks a free frame.
 */
final class FinishingSteps {
    /** Caches {@link #listSimpleCallSteps} for each process. */
    private static final Map<MmId, Op[]> SIMPLE_CALL_STEPS = new ConcurrentHashMap<>();

    private FinishingSteps() {}

    /** The next step of any call, or else of any locked folio; null if there is none. */
    static @Nullable Op nextStepOfAnyWork(StepChooser chooser, Machine m) {
        for (MmId mm : m.bounds().mmIds()) {
            Op op = nextStepOfCall(chooser, m, mm);
            if (op != null) {
                return op;
            }
        }
        for (Pfn head : m.folios().keys()) {
            boolean isLockedOrUnderWriteback = Finishing.isBusy(m.folio(head));
            Op op = isLockedOrUnderWriteback ? nextStepOfFolio(chooser, m, head) : null;
            if (op != null) {
                return op;
            }
        }
        return null;
    }

    /** The next step of a process's call, or null. The call is given up only if nothing else is possible. */
    static @Nullable Op nextStepOfCall(StepChooser chooser, Machine m, MmId mm) {
        if (!m.alive(mm) || m.mm(mm).call() == null) {
            return null;
        }
        Op batchStep = chooser.batchesPtes() ? findBatchStep(chooser, m, mm) : null;
        if (batchStep != null) {
            return batchStep;
        }
        Op simpleStep =
                chooser.firstPossible(m, SIMPLE_CALL_STEPS.computeIfAbsent(mm, FinishingSteps::listSimpleCallSteps));
        if (simpleStep != null) {
            return simpleStep;
        }
        Op allocatingStep = findStepWithNewPage(chooser, m, mm);
        return allocatingStep != null ? allocatingStep : chooser.firstPossible(m, waysToGiveUp(mm));
    }

    /** A step that handles several PTEs at once, or null. */
    private static @Nullable Op findBatchStep(StepChooser chooser, Machine m, MmId mm) {
        return chooser.firstPossible(
                m, new Batch.Zap(mm), new Batch.Fork(mm), new Batch.Move(mm), new Batch.Protect(mm));
    }

    /** A step that reads a page from swap or copies a page, into a free frame; or null. */
    private static @Nullable Op findStepWithNewPage(StepChooser chooser, Machine m, MmId mm) {
        if (chooser.bypassesSwapCache()) {
            Op bypassingRead =
                    chooser.withFreeFrames(m, ORDER_0, page -> new SwapIn.Read(mm, page, /* bypass= */ true));
            if (bypassingRead != null) {
                return bypassingRead;
            }
        }
        Op cachedRead = chooser.withFreeFrames(m, ORDER_0, page -> new SwapIn.Read(mm, page, /* bypass= */ false));
        if (cachedRead != null) {
            return cachedRead;
        }
        // Fork must copy a pinned page, instead of sharing it.
        return chooser.withFreeFrames(m, ORDER_0, page -> new ForkCopy(mm, page));
    }

    /**
     * The steps that continue and may end a call of the process without giving it up, and need no address, frame or
     * slot. They are derived from the list of all operations, so that a new operation needs no entry here.
     */
    private static Op[] listSimpleCallSteps(MmId mm) {
        List<Op> givingUp = List.of(waysToGiveUp(mm));
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            if (continuesCall(kind) && takesOnlyProcessAndAllocations(kind)) {
                Op step = buildWithSuccessfulAllocations(kind, mm);
                if (!givingUp.contains(step)) {
                    steps.add(step);
                }
            }
        }
        return steps.toArray(Op[]::new);
    }

    /** Whether an operation is a later step of a call, and may end that call or other work. */
    private static boolean continuesCall(OpKind kind) {
        boolean canCompleteWork = kind.ends() != Ends.NOTHING;
        return canCompleteWork && requiresRunningCall(kind);
    }

    private static boolean requiresRunningCall(OpKind kind) {
        return kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

    /** An {@code Op.Alloc} argument says whether a memory allocation in the step succeeds. */
    private static boolean takesOnlyProcessAndAllocations(OpKind kind) {
        return kind.args().stream().allMatch(arg -> arg.type() == MmId.class || arg.type() == Op.Alloc.class);
    }

    private static Op buildWithSuccessfulAllocations(OpKind kind, MmId mm) {
        List<Object> arguments = new ArrayList<>();
        for (OpKind.Arg arg : kind.args()) {
            boolean isProcess = arg.type() == MmId.class;
            arguments.add(isProcess ? mm : Op.Alloc.OK);
        }
        return kind.make(arguments);
    }

    /** The steps that end a call without success: by a retry, a failed allocation or a signal. */
    private static Op[] waysToGiveUp(MmId mm) {
        // A null page means that no page could be allocated.
        return new Op[] {
            new SwapIn.Retry(mm),
            new SwapIn.Read(mm, /* page= */ null, /* bypass= */ false),
            new ForkCopy(mm, /* page= */ null),
            new Collapse.Abort(mm),
            new Storage.Fail(mm, Storage.Why.SIGNAL)
        };
    }

    /** The next step towards unlocking a folio, or null. */
    static @Nullable Op nextStepOfFolio(StepChooser chooser, Machine m, Pfn head) {
        if (m.folio(head).lock() != FolioLock.MIGRATION) {
            // End the writeback, or undo the isolation by reclaim. Other locks end with their migration or collapse.
            return chooser.firstPossible(
                    m, new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        }
        if (m.folio(head).copyUncommitted()) {
            // A destination is allocated, but has not replaced the folio yet. Replace it, or else undo the migration.
            // "busy" would simulate another task that holds a transient reference to the page.
            Op replace = new Migrate.Move(head, /* busy= */ false);
            boolean wouldSucceed = replace.apply(m).result().equals(Result.OK); // apply() does not change m
            return chooser.firstPossible(m, wouldSucceed ? replace : new Migrate.Undo(head));
        }
        // Turn each migration entry back into a PTE, and then unlock.
        Op remap = chooser.firstPossibleAtMappings(
                m, head, (mm, va) -> m.mm(mm).pmdMapped(va) ? new Pmd.Remap(mm, va) : new Migrate.Remap(mm, va));
        return remap == null ? chooser.firstPossible(m, new Migrate.Finish(head)) : remap;
    }
}
