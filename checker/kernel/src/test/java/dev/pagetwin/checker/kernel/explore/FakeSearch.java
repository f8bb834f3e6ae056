package dev.pagetwin.checker.kernel.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.vm.FakeKernel;
import dev.pagetwin.checker.kernel.vm.FakeVm;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The parts of a breadth-first search of fake kernels, from their first root. */
record FakeSearch(Kernels kernels, Explorer.Triage triage, FakeKernel unpatched) implements Explorer.Monitor {
    static final Capabilities FEATURES = new Capabilities("fake", FakeVm.PAGE_SIZE, Map.of(), true);
    static final List<Root> ROOT = Root.all(FEATURES).subList(0, 1);

    record Run(Exploration search, List<Bug> bugs) {
        List<Change> changes() {
            return search.behaviour().changes();
        }

        /** All that has an {@code equals}. */
        List<Object> result() {
            return List.of(
                    search.transitions(),
                    search.levels(),
                    search.behaviour(),
                    search.coverage(),
                    search.unspent(),
                    bugs);
        }

        Bug blamed() {
            assertThat(bugs).singleElement().matches(Bug::isNew);
            return bugs.get(0);
        }
    }

    /** {@code base} may be null. The patch has changed the code of some calls. */
    static FakeSearch of(String patched, String base, CallType... changed) {
        BitSet marks = new BitSet();
        Stream.of(changed).forEach(type -> marks.set(FakeVm.firstInstruction(type)));
        FakeKernel tested = FakeKernel.parse(patched);
        FakeKernel unpatched = base == null ? null : FakeKernel.parse(base);
        Runner runner = new Runner(tested);
        Judge judge =
                new Judge(runner, FEATURES, base == null ? null : new Runner(unpatched), marks, List.of(), Stop.NEVER);
        return new FakeSearch(
                new Kernels(FEATURES, marks, tested, unpatched),
                new Explorer.Triage(runner, new Bugs(judge, new Bugs.Listener() {}, List.of()), Bug::isNew),
                base == null ? tested : unpatched);
    }

    /** With the changed calls as the changed functions, and as the old code of the base. */
    FakeSearch aimed() {
        return new FakeSearch(kernels.aimed(kernels.marks(), kernels.marks()), triage, unpatched);
    }

    Run explore(int depth, int threads) {
        Explorer explorer = new Explorer(kernels, Engine.threads(kernels, threads, this), triage, this);
        return new Run(explorer.explore(ROOT, depth), triage.bugs().all());
    }

    Run aim(long budget, long comparisons, int threads) {
        return aim(ROOT, budget, comparisons, threads);
    }

    Run aim(List<Root> roots, long budget, long comparisons, int threads) {
        return aim(roots, budget, comparisons, threads, false);
    }

    /** {@code incomplete} stands for changed lines that have not run. */
    Run aim(List<Root> roots, long budget, long comparisons, int threads, boolean incomplete) {
        AimedSearch.Plan plan = new AimedSearch.Plan(budget, comparisons, 1);
        Engine ofBase = Engine.threads(new Kernels(FEATURES, new BitSet(), unpatched, null), threads, this);
        AimedSearch search = new AimedSearch(kernels, Engine.threads(kernels, threads, this), triage, this, plan);
        return new Run(
                search.search(roots, ofBase, new AimedSearch.Others(any -> true, any -> incomplete)),
                triage.bugs().all());
    }

    static List<CallType> steps(Transition transition) {
        return Stream.concat(transition.from().steps().stream(), Stream.of(transition.call()))
                .map(Call::type)
                .toList();
    }

    @Override
    public boolean requested() {
        return false;
    }

    @Override
    public void stage(double share) {}

    @Override
    public void progress(String doing, long done, long all) {}
}
