package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Replaces a rare system call with munmap or exit, even if the run gets longer, so that the wrong call is not blamed. A
 * leak that ends in {@code MADV_FREE} looks like its bug, although every program that frees memory may have it.
 */
final class RareCalls {
    private static final Set<Class<? extends Op>> COMMON = Set.of(
            Mmap.class,
            Munmap.class,
            Mprotect.class,
            Fork.class,
            Exit.class,
            Store.class,
            Stg.class,
            Bulk.Munmap.class,
            Bulk.Mprotect.class,
            Bulk.Fork.class,
            Bulk.Exit.class,
            Bulk.Populate.class,
            Bulk.SetTags.class);

    private final Bounds bounds;
    private final SimplicityRanking simplicity;

    RareCalls(Bounds bounds, SimplicityRanking simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    static long countRare(List<Op> ops) {
        return ops.stream().filter(RareCalls::isRare).count();
    }

    /** Pure reads and the kernel's own steps never count. */
    private static boolean isRare(Op op) {
        OpKind kind = Ops.kindOf(op);
        return kind.actor() == Actor.PROGRAM && !COMMON.contains(kind.type());
    }

    /** The new run may have no more calls than before, and at most {@code maxSteps} steps. */
    boolean replaceOne(BestRun best, int maxSteps) {
        best.avoidRareCalls();
        List<Op> ops = best.ops();
        for (int step = ops.size() - 1; step >= 0 && best.isShort(); step--) {
            if (isRare(ops.get(step)) && replace(best, step, maxSteps)) {
                return true;
            }
        }
        return false;
    }

    /** Tries each munmap and exit N in place of the call X. [a, X, b, X, c] becomes [a, b, N, c], then [a, N, b, c]. */
    private boolean replace(BestRun best, int rareStep, int maxSteps) {
        List<Op> ops = best.ops();
        List<Id> ids = StepEdits.idsUsedBy(ops);
        List<Integer> rareCall = stepsOfSameCall(rareStep, ops);
        List<Op> otherSteps = withoutStepsAt(rareCall, ops);
        int firstPosition = rareCall.get(0);
        int lastStep = rareCall.getLast();
        int otherStepsInsideCall = lastStep - firstPosition + 1 - rareCall.size();
        for (int position = firstPosition + otherStepsInsideCall; position >= firstPosition; position--) {
            Machine machine = stateAfter(otherSteps.subList(0, position));
            for (UnmappingCall newCall : possibleMunmapsAndExits(machine, ids)) {
                List<Op> candidate = new ArrayList<>(otherSteps);
                candidate.addAll(position, withZaps(newCall, machine));
                if (best.offerWithFewerRareCalls(candidate, maxSteps)) {
                    return true;
                }
            }
        }
        return false;
    }

    private List<Integer> stepsOfSameCall(int step, List<Op> ops) {
        // A call is identified by the index of its first step.
        List<Integer> callOfStep = simplicity.groupIntoCalls(ops).firstSteps();
        return IntStream.range(0, ops.size())
                .filter(other -> callOfStep.get(other).equals(callOfStep.get(step)))
                .boxed()
                .toList();
    }

    private static List<Op> withoutStepsAt(List<Integer> indices, List<Op> ops) {
        return IntStream.range(0, ops.size())
                .filter(index -> !indices.contains(index))
                .mapToObj(ops::get)
                .toList();
    }

    private Machine stateAfter(List<Op> steps) {
        Machine machine = Machine.boot(bounds);
        for (Op op : steps) {
            machine = op.apply(machine).machine();
        }
        return machine;
    }

    private record UnmappingCall(Op firstStep, MmId mm) {}

    private List<UnmappingCall> possibleMunmapsAndExits(Machine machine, List<Id> ids) {
        List<MmId> processes = idsOfType(MmId.class, ids);
        List<UnmappingCall> calls = new ArrayList<>();
        for (MmId mm : processes) {
            for (Va va : idsOfType(Va.class, ids)) {
                calls.add(new UnmappingCall(new Munmap(mm, va, /* len= */ 1), mm));
            }
            calls.add(new UnmappingCall(new Munmap(mm, Va.of(0), /* len= */ bounds.vas()), mm));
        }
        for (MmId mm : processes) {
            calls.add(new UnmappingCall(new Exit(mm), mm));
        }
        calls.removeIf(call -> !isAllowed(call.firstStep(), machine));
        return calls;
    }

    private static <T extends Id> List<T> idsOfType(Class<T> type, List<Id> ids) {
        List<T> matching = new ArrayList<>();
        for (Id id : ids) {
            if (type.isInstance(id)) {
                matching.add(type.cast(id));
            }
        }
        return matching;
    }

    private List<Op> withZaps(UnmappingCall call, Machine before) {
        List<Op> steps = new ArrayList<>(List.of(call.firstStep()));
        Machine machine = call.firstStep().apply(before).machine();
        Op zap = new Zap(call.mm());
        // The count only rules out an endless loop.
        for (int zaps = 0; zaps <= bounds.vas() && isAllowed(zap, machine); zaps++) {
            steps.add(zap);
            machine = zap.apply(machine).machine();
        }
        return steps;
    }

    private static boolean isAllowed(Op op, Machine machine) {
        return op.guard(machine) == null;
    }
}
