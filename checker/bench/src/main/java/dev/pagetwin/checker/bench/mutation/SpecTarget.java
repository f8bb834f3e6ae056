package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.spec.CallQueries;
import dev.pagetwin.spec.Derived;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.SwapDeviceQueries;
import dev.pagetwin.spec.TagStorageQueries;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sets up mutation testing of the specification, to measure how well its invariants catch mistakes. This class says
 * which classes to mutate, and supplies the tests. A mutant is the specification with one instruction changed. It
 * counts as caught (killed) only if it violates an invariant: no implementation runs, and no recorded result is
 * compared.
 *
 * <p>A test begins with some fixed steps, and continues with random steps. The random steps are drawn from those that
 * the mutant allows, so a mutant that weakens the precondition of an operation is noticed too. There are two groups:
 * <ul>
 *   <li>"seeded bugs": the fixed steps are the counterexample of a bug that was planted in the implementation.
 *   <li>"presets": there are no fixed steps. A preset is a size of the model, with the operations that may run in it.
 * </ul>
 */
final class SpecTarget implements MutationTarget {
    private static final int RUNS_PER_PRESET = 12;
    private static final int RUNS_PER_SEEDED_BUG = 4;
    /** The classes outside the package of {@link Page} that hold the state or compute values from it. */
    private static final List<String> STATE_AND_QUERIES = Stream.of(
                    Machine.class, Derived.class, CallQueries.class, SwapDeviceQueries.class, TagStorageQueries.class)
            .map(Class::getName)
            .toList();

    @Override
    public String packageName() {
        return Machine.class.getPackageName();
    }

    /**
     * Selects the classes of the operations and of the state. The invariants and the presets are not mutated. Nor is
     * {@code Bulk}, which only combines other operations, and which the tests never use.
     */
    @Override
    public boolean includes(String className) {
        boolean isOperation =
                className.startsWith(Op.class.getPackageName() + ".") && !className.startsWith(Bulk.class.getName());
        boolean isState =
                className.startsWith(Page.class.getPackageName() + ".") || STATE_AND_QUERIES.contains(className);
        return isOperation || isState;
    }

    /**
     * A mutant that throws an exception is not counted, since that says nothing about the strength of the invariants.
     */
    @Override
    public boolean crashCountsAsKill() {
        return false;
    }

    @Override
    public List<Group> groups() {
        // Despite its name, a SeededBugRun is just a preset and a list of fixed steps.
        List<SeededBugRun> emptyStarts = Presets.forRandomTests().stream()
                .map(preset -> new SeededBugRun(preset, /* ops= */ List.of()))
                .toList();
        List<SeededBugRun> counterexampleStarts = SeededBugRun.committed();
        return List.of(
                group("seeded bugs", counterexampleStarts, RUNS_PER_SEEDED_BUG),
                group("presets", emptyStarts, RUNS_PER_PRESET));
    }

    /**
     * Makes {@code runsPerStart} tests from each start (a preset and its fixed steps), with different random seeds.
     * Large presets are skipped, since checking the invariants takes time quadratic in the size of the model.
     */
    private static Group group(String name, List<SeededBugRun> starts, int runsPerStart) {
        List<Test> tests = new ArrayList<>();
        for (SeededBugRun start : starts) {
            if (!ModelSize.isLarge(start.preset().bounds())) {
                for (int run = 0; run < runsPerStart; run++) {
                    long seed = tests.size();
                    tests.add(() -> findViolation(start, seed));
                }
            }
        }
        return new Group(name, tests);
    }

    /** Runs one test, and returns the first violation of an invariant, or null. */
    private static @Nullable String findViolation(SeededBugRun start, long seed) {
        // Each run needs a new generator, since a generator caches operations, which an earlier mutant may have built.
        Generator.RandomRun random = new Generator(start.preset()).randomRun(seed);
        Oracle oracle = new Oracle();
        Machine machine = Machine.boot(start.preset().bounds());
        for (int step = 0; step < start.ops().size() + random.length(); step++) {
            Op op = step < start.ops().size() ? start.ops().get(step) : random.next(machine);
            Outcome outcome = op.apply(machine);
            // Collect the names of the violated invariants: those about the new state, then those about the step.
            List<String> broken = oracle.brokenStateInvariants(outcome.machine());
            broken.addAll(oracle.brokenStepInvariants(new TakenStep(machine, op, outcome)));
            if (!broken.isEmpty()) {
                return Ops.kindOf(op) + ", step " + (step + 1) + " in "
                        + start.preset().name() + ", breaks " + String.join(", ", broken);
            }
            machine = outcome.machine();
        }
        return null;
    }
}
