package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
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
 * Groups a run's steps by call, so that the shrinker can prefer one call after the other. The reclaim or migration of a
 * folio counts as a call, and so does a swapoff.
 *
 * @param firstSteps for each step, the index of the first step of its call
 * @param overlaps 1 for each resumed call, and 1 for each system call or swapoff that a step leaves waiting
 */
public record StepGroups(List<Integer> firstSteps, int overlaps) {
    /** Runs the steps on the specification, from boot, to see when each call ends. */
    public static StepGroups groupByCall(Bounds bounds, List<Op> ops) {
        Builder groups = new Builder();
        Machine before = Machine.boot(bounds);
        for (Op op : ops) {
            Machine after = op.apply(before).machine();
            groups.add(op, before, after);
            before = after;
        }
        return new StepGroups(List.copyOf(groups.firstSteps), groups.overlaps);
    }

    /** Groups steps as they are taken, by the states of whatever takes them. */
    public static final class Builder {
        /** For each unfinished call, the index of its first step. */
        private final Map<CallKey, Integer> inProgress = new HashMap<>();

        private final List<Integer> firstSteps = new ArrayList<>();

        private int overlaps;

        /** Returns the index of the first step of this step's call. */
        public int add(Op taken, Machine before, Machine after) {
            int step = firstSteps.size();
            // A step may carry a racing access by another CPU, which does not affect the grouping.
            Op op = Raced.withoutRace(taken);
            CallKey call = CallKey.continuedBy(op, before);
            // A step that continues no call is its own first step.
            int firstOfCall = call == null ? step : inProgress.getOrDefault(call, step);
            boolean isResumed = firstOfCall != step && firstSteps.get(step - 1) != firstOfCall;
            if (isResumed) {
                overlaps++;
            }
            overlaps += countWaitingCalls(firstOfCall, inProgress);
            firstSteps.add(firstOfCall);

            // The step may have begun several kinds of call. Add each, and keep those that really are in progress.
            if (call != null) {
                inProgress.putIfAbsent(call, firstOfCall);
            }
            CallKey process = CallKey.ofProcessIn(op);
            if (process != null) {
                inProgress.putIfAbsent(process, firstOfCall);
            }
            inProgress.keySet().removeIf(started -> !started.isInProgress(after));
            return firstOfCall;
        }
    }

    public int count() {
        return Set.copyOf(firstSteps).size();
    }

    /** Reclaim or migration of a folio is left out, because no process waits in a system call for it. */
    private static int countWaitingCalls(int firstStep, Map<CallKey, Integer> inProgress) {
        return (int) inProgress.entrySet().stream()
                .filter(call -> call.getValue() != firstStep && !(call.getKey() instanceof CallKey.OnFolio))
                .count();
    }

    /**
     * Identifies a call by its process or its folio, each of which has at most one at a time.
     */
    private sealed interface CallKey {
        boolean isInProgress(Machine m);

        record OfProcess(MmId mm) implements CallKey {
            @Override
            public boolean isInProgress(Machine m) {
                return m.alive(mm) && m.mm(mm).call() != null;
            }
        }

        /** The reclaim or migration of the folio with this head page. */
        record OnFolio(Pfn head) implements CallKey {
            /** The paths whose steps work on a folio that an earlier step has locked. */
            private static final Set<String> PATHS =
                    Set.of("reclaim", "pageout", "migrate", "migrate-alloc", "soft-offline");

            private static final Set<Class<? extends Op>> OTHER_OPERATIONS =
                    Set.of(LazyFree.Discard.class, Batch.Discard.class, Pmd.Unmap.class, Pmd.Remap.class);

            @Override
            public boolean isInProgress(Machine m) {
                Folio folio = m.folios().get(head);
                return folio != null && Finishing.isBusy(folio);
            }
        }

        record OfSwapoff() implements CallKey {
            @Override
            public boolean isInProgress(Machine m) {
                return m.swapoffRunning();
            }
        }

        /** The call that a step may continue, or null if the step can only begin a call or stand alone. */
        static @Nullable CallKey continuedBy(Op op, Machine m) {
            OpKind kind = Ops.kindOf(op);
            if (needsCallInProgress(kind) && argument(op, "mm") instanceof MmId mm) {
                return new OfProcess(mm);
            }
            if (isPartOfSwapoff(op, m)) {
                return new OfSwapoff();
            }
            return worksOnLockedFolio(kind) ? ofFolioIn(op, m) : null;
        }

        /** Only a later step of a call can be rejected because its process has no call in progress. */
        private static boolean needsCallInProgress(OpKind kind) {
            return kind.rejections().contains(Rejection.NO_SUCH_CALL);
        }

        private static boolean isPartOfSwapoff(Op op, Machine m) {
            if (op instanceof Readahead read) {
                return m.deviceStateOf(read.slot()) == SwapDeviceState.IN_SWAPOFF;
            }
            return Ops.kindOf(op).codePath().equals("swapoff") || op instanceof Unuse || op instanceof Shmem.Unuse;
        }

        private static boolean worksOnLockedFolio(OpKind kind) {
            return OnFolio.PATHS.contains(kind.codePath()) || OnFolio.OTHER_OPERATIONS.contains(kind.type());
        }

        private static @Nullable CallKey ofFolioIn(Op op, Machine m) {
            Pfn page = pageOf(op, m);
            if (page == null || m.free(page)) {
                return null;
            }
            return new OnFolio(m.head(page));
        }

        static @Nullable CallKey ofProcessIn(Op op) {
            return argument(op, "mm") instanceof MmId mm ? new OfProcess(mm) : null;
        }

        private static @Nullable Pfn pageOf(Op op, Machine m) {
            if (argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va) {
                return m.alive(mm) ? m.mm(mm).page(va) : null;
            }
            return argument(op, "page") instanceof Pfn page ? page : null;
        }

        private static @Nullable Object argument(Op op, String name) {
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                if (arg.name().equals(name)) {
                    return arg.of(op);
                }
            }
            return null;
        }
    }
}
