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
 * Groups the steps of a run by the <em>call</em> to which they belong, and measures how much the calls overlap. The
 * shrinker uses this to prefer counterexamples in which one call runs after the other.
 *
 * <p>The model splits a system call into steps. An munmap, for example, is one step that begins it and one step for
 * each PTE. Steps of other calls may come in between. Reclaim or migration of a folio also counts as a call, from its
 * lock to its unlock, and so does a swapoff.
 *
 * @param firstSteps for each step, the index of the first step of its call. For example, {@code [0, 1, 0]} means that
 *     steps 0 and 2 form one call, and step 1 is another
 * @param overlaps a measure of how much the calls interleave: 0 if each call runs to its end before another call takes
 *     a step
 */
public record StepGroups(List<Integer> firstSteps, int overlaps) {
    /**
     * The kernel paths whose steps work on a folio that an earlier step has locked. The path of an operation is its
     * name up to the dot, such as {@code reclaim} in {@code reclaim.unmap}.
     */
    private static final Set<String> ON_LOCKED_FOLIO =
            Set.of("reclaim", "pageout", "migrate", "migrate-alloc", "soft-offline");

    /** Single operations of other paths that also work on such a folio. */
    private static final Set<Class<? extends Op>> ALSO_ON_LOCKED_FOLIO =
            Set.of(LazyFree.Discard.class, Batch.Discard.class, Pmd.Unmap.class, Pmd.Remap.class);

    /**
     * Identifies a call by what it works on: a process, a folio or the swapoff. Each of these has at most one call at a
     * time.
     */
    private sealed interface CallKey {
        boolean isInProgress(Machine m);
    }

    private record OfProcess(MmId mm) implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            return m.alive(mm) && m.mm(mm).call() != null;
        }
    }

    private record OnFolio(Pfn head) implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            Folio folio = m.folios().get(head);
            return folio != null && Finishing.isBusy(folio);
        }
    }

    private record OfSwapoff() implements CallKey {
        @Override
        public boolean isInProgress(Machine m) {
            return m.swapoffRunning();
        }
    }

    /** Groups the steps. To see when each call ends, this runs them on the specification, from boot. */
    public static StepGroups groupByCall(Bounds bounds, List<Op> ops) {
        // The index of the first step of each unfinished call.
        Map<CallKey, Integer> inProgress = new HashMap<>();
        List<Integer> firstSteps = new ArrayList<>();
        int overlaps = 0;
        Machine before = Machine.boot(bounds);
        for (int step = 0; step < ops.size(); step++) {
            // A step may carry a racing access by another CPU, which does not affect the grouping.
            Op op = Raced.withoutRace(ops.get(step));
            CallKey call = callOf(op, before);
            // The first step of this step's call. A step that continues no call is its own first step.
            int first = call == null ? step : inProgress.getOrDefault(call, step);
            // The call is resumed if it began earlier, and the previous step belongs to another call.
            boolean isResumed = first != step && firstSteps.get(step - 1) != first;
            if (isResumed) {
                overlaps++;
            }
            overlaps += countSuspendedCalls(first, inProgress);
            firstSteps.add(first);

            Machine after = ops.get(step).apply(before).machine();
            // The step may have begun a call on its folio, a swapoff, or a call of its process. Add each candidate, and
            // then keep only the calls that really are in progress after the step.
            if (call != null) {
                inProgress.putIfAbsent(call, first);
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
     * Counts the other calls that wait while the call that began at {@code firstStep} takes a step. Reclaim or
     * migration of a folio is left out, because no process waits in a system call for it. Such a call adds to the
     * overlaps only when it is resumed.
     */
    private static int countSuspendedCalls(int firstStep, Map<CallKey, Integer> inProgress) {
        return (int) inProgress.entrySet().stream()
                .filter(call -> call.getValue() != firstStep && !(call.getKey() instanceof OnFolio))
                .count();
    }

    /** The call that a step may continue, or null if the step can only begin a call or stand alone. */
    private static @Nullable CallKey callOf(Op op, Machine m) {
        OpKind kind = Ops.kindOf(op);
        // rejections() lists why the specification may refuse this kind of step. NO_SUCH_CALL means that the process
        // has no call in progress, so only the later steps of a call list that reason.
        boolean continuesCall = kind.rejections().contains(Rejection.NO_SUCH_CALL);
        if (continuesCall && argument(op, "mm") instanceof MmId mm) {
            return new OfProcess(mm);
        }
        // For a Readahead, Finishing.counts() tests whether the slot's device is being swapped off.
        boolean readsForSwapoff = op instanceof Readahead && Finishing.mayFinishIn(op, m);
        if (kind.path().equals("swapoff") || op instanceof Unuse || op instanceof Shmem.Unuse || readsForSwapoff) {
            return new OfSwapoff();
        }
        boolean needsFolio = ON_LOCKED_FOLIO.contains(kind.path()) || ALSO_ON_LOCKED_FOLIO.contains(kind.type());
        Pfn page = needsFolio ? pageOf(op, m) : null;
        return page == null || m.free(page) ? null : new OnFolio(m.head(page));
    }

    /** The page that a step works on: the page at its address, or else its argument {@code page}. May be null. */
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
