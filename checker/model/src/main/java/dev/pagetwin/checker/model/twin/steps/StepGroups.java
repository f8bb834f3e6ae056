package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Groups the steps of a run by the call to which they belong. An munmap, for example, is one step that begins it and
 * one for each PTE, and steps of other calls may come in between. Reclaim or migration of a folio also counts as a
 * call, from its lock to its unlock, and so does a swapoff.
 *
 * @param firstSteps for each step, the index of the first step of its call
 * @param overlaps a measure of how much the calls interleave: 0 if each call runs to its end before another call takes
 *     a step
 */
public record StepGroups(List<Integer> firstSteps, int overlaps) {
    /** The kernel paths whose steps work on a folio that an earlier step has locked. */
    private static final Set<String> ON_LOCKED_FOLIO =
            Set.of("reclaim", "pageout", "migrate", "migrate-alloc", "soft-offline");

    /** Single operations of other paths that also work on such a folio. */
    private static final Set<Class<? extends Op>> ALSO_ON_LOCKED_FOLIO =
            Set.of(LazyFree.Discard.class, Batch.Discard.class, Pmd.Unmap.class, Pmd.Remap.class);

    /** Identifies a call by what it occupies from its first step to its last: a process, a folio or swapoff. */
    private sealed interface Work {
        boolean isInProgress(Machine m);
    }

    private record OfProcess(MmId mm) implements Work {
        @Override
        public boolean isInProgress(Machine m) {
            return m.alive(mm) && m.mm(mm).call() != null;
        }
    }

    private record OnFolio(Pfn head) implements Work {
        @Override
        public boolean isInProgress(Machine m) {
            Folio folio = m.folios().get(head);
            return folio != null && Finishing.isBusy(folio);
        }
    }

    private record OfSwapoff() implements Work {
        @Override
        public boolean isInProgress(Machine m) {
            return m.swapoffRunning();
        }
    }

    /** Runs the steps on the specification, from boot. */
    public static StepGroups groupByCall(Bounds bounds, List<Op> ops) {
        // The index of the first step of each unfinished call.
        Map<Work, Integer> inProgress = new HashMap<>();
        List<Integer> firstSteps = new ArrayList<>();
        int overlaps = 0;
        Machine before = Machine.boot(bounds);
        for (int step = 0; step < ops.size(); step++) {
            Op op = Raced.without(ops.get(step));
            Work work = workOf(op, before);
            // The first step of this step's call. A step that continues no call is its own first step.
            int first = work == null ? step : inProgress.getOrDefault(work, step);
            // The call is resumed if it began earlier, and the previous step belongs to another call.
            boolean isResumed = first != step && firstSteps.get(step - 1) != first;
            if (isResumed) {
                overlaps++;
            }
            overlaps += countSuspendedCalls(first, inProgress);
            firstSteps.add(first);

            Machine after = ops.get(step).apply(before).machine();
            // Note the calls that the step may have begun, and then drop all that are not in progress after it.
            if (work != null) {
                inProgress.putIfAbsent(work, first);
            }
            if (argument(op, "mm") instanceof MmId mm) {
                inProgress.putIfAbsent(new OfProcess(mm), first);
            }
            inProgress.keySet().removeIf(started -> !started.isInProgress(after));
            before = after;
        }
        return new StepGroups(List.copyOf(firstSteps), overlaps);
    }

    /** The number of calls. */
    public int count() {
        return Set.copyOf(firstSteps).size();
    }

    /**
     * Counts the other calls that wait while the call that began at {@code firstStep} takes a step. Work on a folio is
     * left out, since it suspends no system call. Work on a folio counts as an overlap only when it is resumed.
     */
    private static int countSuspendedCalls(int firstStep, Map<Work, Integer> inProgress) {
        return (int) inProgress.entrySet().stream()
                .filter(call -> call.getValue() != firstStep && !(call.getKey() instanceof OnFolio))
                .count();
    }

    /** The work that a step may continue, or null if the step can only begin a call or stand alone. */
    private static @Nullable Work workOf(Op op, Machine m) {
        OpKind kind = Ops.kindOf(op);
        // An operation that is rejected when the process has no call in progress must be a later step of a call.
        boolean continuesCall = kind.rejections().contains(Rejection.NO_SUCH_CALL);
        if (continuesCall && argument(op, "mm") instanceof MmId mm) {
            return new OfProcess(mm);
        }
        boolean readsForSwapoff = op instanceof Readahead && Finishing.counts(op, m);
        if (kind.path().equals("swapoff") || op instanceof Unuse || op instanceof Shmem.Unuse || readsForSwapoff) {
            return new OfSwapoff();
        }
        boolean needsFolio = ON_LOCKED_FOLIO.contains(kind.path()) || ALSO_ON_LOCKED_FOLIO.contains(kind.type());
        Pfn page = needsFolio ? pageOf(op, m) : null;
        return page == null || m.free(page) ? null : new OnFolio(m.head(page));
    }

    private static @Nullable Pfn pageOf(Op op, Machine m) {
        if (argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va) {
            return m.alive(mm) ? m.mm(mm).page(va) : null;
        }
        return argument(op, "page") instanceof Pfn page ? page : null;
    }

    /** The value of the operation's argument with this name, or null if it has none. */
    private static @Nullable Object argument(Op op, String name) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.name().equals(name)) {
                return arg.of(op);
            }
        }
        return null;
    }
}
