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

/** Finds the next step of work in progress: a call, or the reclaim or migration of a locked folio. */
final class FinishingSteps {
    private static final Map<MmId, Op[]> SIMPLE_CALL_STEPS = new ConcurrentHashMap<>();

    private FinishingSteps() {}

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

    /** The call is given up only if nothing else is possible. */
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

    private static @Nullable Op findBatchStep(StepChooser chooser, Machine m, MmId mm) {
        return chooser.firstPossible(
                m, new Batch.Zap(mm), new Batch.Fork(mm), new Batch.Move(mm), new Batch.Protect(mm));
    }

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

    /** Derived from the list of all operations, so that a new operation needs no entry here. */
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

    private static boolean continuesCall(OpKind kind) {
        boolean canCompleteWork = kind.ends() != Ends.NOTHING;
        return canCompleteWork && requiresRunningCall(kind);
    }

    private static boolean requiresRunningCall(OpKind kind) {
        return kind.rejections().contains(Rejection.NO_SUCH_CALL);
    }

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

    static @Nullable Op nextStepOfFolio(StepChooser chooser, Machine m, Pfn head) {
        if (m.folio(head).lock() != FolioLock.MIGRATION) {
            // End the writeback, or undo the isolation by reclaim. Other locks end with their migration or collapse.
            return chooser.firstPossible(
                    m, new Reclaim.EndWriteback(head), new Reclaim.Putback(head), new Pageout.Putback(head));
        }
        if (m.folio(head).copyUncommitted()) {
            // The destination has not replaced the folio yet. Replace it, or else undo the migration.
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
