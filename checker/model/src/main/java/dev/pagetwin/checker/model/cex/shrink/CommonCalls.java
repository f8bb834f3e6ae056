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
 * Shrink pass that puts munmap or exit in the place of a rarer call, even if that costs steps. A leak that ends in
 * {@code MADV_FREE} looks like a bug of {@code MADV_FREE}, although every program that frees memory has it.
 */
final class CommonCalls {
    /** The calls and accesses of an ordinary program. */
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
    private final Simplicity simplicity;

    CommonCalls(Bounds bounds, Simplicity simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    /** The number of steps that begin a call which is rarer than munmap and exit. */
    static long countRare(List<Op> ops) {
        return ops.stream().filter(CommonCalls::isRare).count();
    }

    private static boolean isRare(Op op) {
        OpKind kind = Ops.kindOf(op);
        return kind.actor() == Actor.PROGRAM && !COMMON.contains(kind.type());
    }

    /** Replaces one rare call, if the failure remains. The run gets no further call, and at most {@code maxSteps}. */
    boolean replaceOne(ShortestRun best, int maxSteps) {
        best.avoidRareCalls();
        List<Op> ops = best.ops();
        for (int step = ops.size() - 1; step >= 0 && best.isShort(); step--) {
            if (isRare(ops.get(step)) && replace(best, step, maxSteps)) {
                return true;
            }
        }
        return false;
    }

    /** Tries the new call at each place from the first step of the rare call to its last. */
    private boolean replace(ShortestRun best, int rareStep, int maxSteps) {
        List<Op> ops = best.ops();
        List<Integer> firstSteps = simplicity.calls(ops).firstSteps();
        Integer call = firstSteps.get(rareStep);
        List<Op> rest = new ArrayList<>();
        int lastPlace = 0;
        for (int step = 0; step < ops.size(); step++) {
            if (firstSteps.get(step).equals(call)) {
                lastPlace = rest.size();
            } else {
                rest.add(ops.get(step));
            }
        }
        for (int place = lastPlace; place >= call; place--) {
            for (List<Op> unmapping : unmappings(rest.subList(0, place), Edit.ids(ops))) {
                List<Op> candidate = new ArrayList<>(rest);
                candidate.addAll(place, unmapping);
                if (best.offerCommoner(candidate, maxSteps)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The steps of each munmap, and then of each exit, that can follow these steps. */
    private List<List<Op>> unmappings(List<Op> before, List<Id> ids) {
        Machine machine = Machine.boot(bounds);
        for (Op op : before) {
            machine = op.apply(machine).machine();
        }
        List<List<Op>> munmaps = new ArrayList<>();
        List<List<Op>> exits = new ArrayList<>();
        for (Id process : ids) {
            if (process instanceof MmId mm) {
                for (Id address : ids) {
                    if (address instanceof Va va) {
                        munmaps.add(withZaps(new Munmap(mm, va, 1), mm, machine));
                    }
                }
                munmaps.add(withZaps(new Munmap(mm, Va.of(0), bounds.vas()), mm, machine));
                exits.add(withZaps(new Exit(mm), mm, machine));
            }
        }
        munmaps.addAll(exits);
        munmaps.removeIf(List::isEmpty);
        return munmaps;
    }

    /** The call and the steps that clear its PTEs, or nothing if the call cannot begin. */
    private List<Op> withZaps(Op call, MmId mm, Machine before) {
        List<Op> steps = new ArrayList<>();
        Machine machine = before;
        for (Op next = call; next.guard(machine) == null && steps.size() <= bounds.vas() + 1; next = new Zap(mm)) {
            steps.add(next);
            machine = next.apply(machine).machine();
        }
        return steps;
    }
}
