package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.report.html.PassingRun;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;

/**
 * A trace in which a process stores a tag, and reads it back at the end, where the trace allows that. A shortest trace
 * has only the tag 0, and so looks just like a run that loses its tags.
 *
 * @param step the number of the trace's last step in {@code run}, from 1
 */
record TaggedExample(PassingRun run, int step) {
    private static final int TAG = 1;

    /** One for each page of a large folio would bury the trace. */
    private static final int MAX_STORES = 2;

    /** Enough for a swap-in. */
    private static final int MAX_FAULT_STEPS = 4;

    /** @param showsSubject whether a step of a changed run still shows what the trace's last step does */
    static TaggedExample of(Preset preset, List<Op> trace, BiPredicate<PassingRun, Integer> showsSubject) {
        Machine boot = Machine.boot(preset.bounds());
        // A step that stores a tag itself would change nothing.
        boolean hasOwnTag = Ops.kindOf(trace.getLast()).args().stream()
                .anyMatch(arg -> arg.name().equals("tag"));
        // A tag store needs a tagged mapping and a writable PTE.
        List<Op> writable = changed(boot, trace, TaggedExample::asWriteFault);
        List<Op> tagged =
                changed(boot, changed(boot, trace, TaggedExample::asTaggedMapping), TaggedExample::asWriteFault);
        for (List<Op> variant : List.of(tagged, writable, trace)) {
            List<Op> steps = withTagStores(boot, variant);
            if (!hasOwnTag && steps.size() > variant.size()) {
                int subject = steps.size();
                boolean endsWithLoad = steps.getLast() instanceof Ldg;
                List<Op> readBack = endsWithLoad ? List.of() : shortestReadBack(after(boot, steps));
                steps.addAll(readBack);
                PassingRun run = PassingRun.of(preset, steps);
                boolean isPossible = run.steps().stream().noneMatch(taken -> taken.result() instanceof Result.Rejected);
                if (isPossible && showsSubject.test(run, subject)) {
                    return new TaggedExample(run, subject);
                }
            }
        }
        return new TaggedExample(PassingRun.of(preset, trace), trace.size());
    }

    boolean storesTag() {
        return run.steps().stream().anyMatch(taken -> taken.op() instanceof Stg);
    }

    boolean readsTagBack() {
        return run.steps().getLast().result().equals(new Result.Value(TAG));
    }

    private static Op asWriteFault(Op op) {
        return op instanceof Fault fault ? new Fault(fault.mm(), fault.va(), /* write= */ true, fault.page()) : op;
    }

    private static Op asTaggedMapping(Op op) {
        return op instanceof Mmap mmap ? new Mmap(mmap.mm(), mmap.va(), mmap.len(), Prot.RW, /* mte= */ true) : op;
    }

    /** Changes each step before the last, unless a step would then end otherwise. */
    private static List<Op> changed(Machine boot, List<Op> trace, UnaryOperator<Op> change) {
        List<Op> steps = trace;
        for (int i = 0; i < trace.size() - 1; i++) {
            List<Op> attempt = new ArrayList<>(steps);
            attempt.set(i, change.apply(steps.get(i)));
            if (results(boot, attempt).equals(results(boot, steps))) {
                steps = attempt;
            }
        }
        return steps;
    }

    /** Tags each virtual page once, as early as the later steps allow. */
    private static List<Op> withTagStores(Machine boot, List<Op> trace) {
        List<Op> steps = new ArrayList<>();
        Set<Va> tagged = new HashSet<>();
        Machine m = boot;
        for (int i = 0; i < trace.size(); i++) {
            List<Op> rest = trace.subList(i, trace.size());
            for (MmId mm : m.bounds().mmIds()) {
                for (Va va : m.bounds().vaIds()) {
                    Op store = new Stg(mm, va, /* granule= */ 0, TAG);
                    if (tagged.size() < MAX_STORES
                            && !tagged.contains(va)
                            && store.guard(m) == null
                            && results(store.step(m).machine(), rest).equals(results(m, rest))) {
                        tagged.add(va);
                        steps.add(store);
                        m = store.step(m).machine();
                    }
                }
            }
            steps.add(trace.get(i));
            m = trace.get(i).apply(m).machine();
        }
        return steps;
    }

    /** The page faults that a load of the tag needs, and that load. Empty if no process can read the tag soon. */
    private static List<Op> shortestReadBack(Machine m) {
        return m.bounds().mmIds().stream()
                .flatMap(mm -> m.bounds().vaIds().stream().map(va -> readBack(m, mm, va)))
                .filter(steps -> !steps.isEmpty())
                .min(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    private static List<Op> readBack(Machine start, MmId mm, Va va) {
        Goal faults = new KernelGoals(start.bounds(), _ -> true)
                .access(mm, va, /* write= */ false)
                .firstSteps(MAX_FAULT_STEPS);
        List<Op> steps = new ArrayList<>();
        Machine m = start;
        for (Op op = faults.next(m); op != null; op = faults.next(m)) {
            steps.add(op);
            m = op.apply(m).machine();
        }
        steps.add(new Ldg(mm, va, /* granule= */ 0));
        return steps.getLast().apply(m).result().equals(new Result.Value(TAG)) ? steps : List.of();
    }

    private static Machine after(Machine start, List<Op> steps) {
        Machine m = start;
        for (Op op : steps) {
            m = op.apply(m).machine();
        }
        return m;
    }

    /** The result of each step. A load counts as a success, since it may now read the tag. */
    private static List<Result> results(Machine start, List<Op> steps) {
        List<Result> results = new ArrayList<>();
        Machine m = start;
        for (Op op : steps) {
            Outcome outcome = op.apply(m);
            results.add(outcome.result() instanceof Result.Value ? Result.OK : outcome.result());
            m = outcome.machine();
        }
        return results;
    }
}
