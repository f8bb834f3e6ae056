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

/**
 * Simplifies a failing run by replacing a rare system call with munmap or exit, even if the run gets longer. This keeps
 * a counterexample from blaming the wrong call. For example, a leak that ends in {@code MADV_FREE} looks like a bug of
 * {@code MADV_FREE}, although every program that frees memory may have that leak.
 *
 * <p>A call can take several steps: munmap and exit are followed by a zap step for each PTE that they clear. The {@link
 * Minimiser} tries this replacement when no other edit helps.
 */
final class RareCalls {
    /**
     * The calls and memory accesses of an ordinary program; all others are rare. {@code Stg} stores a tag. The
     * {@code Bulk} operations do a whole call in a single step.
     */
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

    /** The number of rare calls in these steps. */
    static long countRare(List<Op> ops) {
        return ops.stream().filter(RareCalls::isRare).count();
    }

    /** Whether a step is an uncommon action of a program. The kernel's own steps, such as reclaim, never count. */
    private static boolean isRare(Op op) {
        OpKind kind = Ops.kindOf(op);
        return kind.actor() == Actor.PROGRAM && !COMMON.contains(kind.type());
    }

    /**
     * Replaces one rare call, if the failure remains, and returns whether it did. The new run may have no more calls
     * than before, and at most {@code maxSteps} steps.
     */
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

    /** Removes the call to which a step belongs, and tries each munmap and exit in its place. */
    private boolean replace(BestRun best, int rareStep, int maxSteps) {
        List<Id> ids = StepEdits.idsUsedBy(best.ops());
        Remainder remainder = withoutCallOf(rareStep, best.ops());
        for (int position = remainder.lastGap(); position >= remainder.firstGap(); position--) {
            Machine machine = stateAfter(remainder.steps().subList(0, position));
            for (List<Op> unmapping : unmappingCalls(machine, ids)) {
                List<Op> candidate = new ArrayList<>(remainder.steps());
                candidate.addAll(position, unmapping);
                if (best.offerWithFewerRareCalls(candidate, maxSteps)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * The steps that remain when a call is removed, and the indices at which its first and its last step were taken
     * out. For example, removing the steps X of a call from [a, X, b, X, c] leaves [a, b, c], with gaps at 1 and 2.
     */
    private record Remainder(List<Op> steps, int firstGap, int lastGap) {}

    private Remainder withoutCallOf(int rareStep, List<Op> ops) {
        // For each step, the index of the first step of its call.
        List<Integer> callStartOfStep = simplicity.groupIntoCalls(ops).firstSteps();
        int rareCallStart = callStartOfStep.get(rareStep);
        List<Op> remaining = new ArrayList<>();
        int lastGap = 0;
        for (int step = 0; step < ops.size(); step++) {
            boolean isInRareCall = callStartOfStep.get(step) == rareCallStart;
            if (isInRareCall) {
                lastGap = remaining.size();
            } else {
                remaining.add(ops.get(step));
            }
        }
        return new Remainder(remaining, /* firstGap= */ rareCallStart, lastGap);
    }

    /** The specification's state after these steps. */
    private Machine stateAfter(List<Op> steps) {
        Machine machine = Machine.boot(bounds);
        for (Op op : steps) {
            machine = op.apply(machine).machine();
        }
        return machine;
    }

    /**
     * Lists the munmaps, and then the exits, that can run in this state. Each call is a list of steps. A munmap covers
     * either one page or the whole address space.
     *
     * @param ids the processes and addresses to try; other ids, such as frames, are ignored
     */
    private List<List<Op>> unmappingCalls(Machine machine, List<Id> ids) {
        List<List<Op>> munmaps = new ArrayList<>();
        List<List<Op>> exits = new ArrayList<>();
        for (Id process : ids) {
            if (process instanceof MmId mm) {
                for (Id address : ids) {
                    if (address instanceof Va va) {
                        munmaps.add(withZaps(new Munmap(mm, va, /* len= */ 1), mm, machine));
                    }
                }
                munmaps.add(withZaps(new Munmap(mm, Va.of(0), /* len= */ bounds.vas()), mm, machine));
                exits.add(withZaps(new Exit(mm), mm, machine));
            }
        }
        List<List<Op>> calls = new ArrayList<>(munmaps);
        calls.addAll(exits);
        calls.removeIf(List::isEmpty);
        return calls;
    }

    /** Returns the call, followed by the zap steps that clear its PTEs. Empty if the call cannot begin. */
    private List<Op> withZaps(Op call, MmId mm, Machine before) {
        if (!isAllowed(call, before)) {
            return List.of();
        }
        List<Op> steps = new ArrayList<>(List.of(call));
        Machine machine = call.apply(before).machine();
        Op zap = new Zap(mm);
        // The limit is only a safeguard: it leaves room for a zap of every address.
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
