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
 * Mutates the specification's operations and states, to measure how well its invariants catch mistakes. Only the
 * invariants judge a mutant: no implementation runs, and no recorded result is compared.
 *
 * <p>A test is a random run. Each step is drawn from those that the mutated code allows, so that a weakened guard (the
 * precondition of an operation) is noticed too.
 */
final class SpecTarget implements MutationTarget {
    private static final int RUNS_PER_PRESET = 12;
    private static final int RUNS_PER_BUG_RUN = 4;
    private static final List<String> STATE_AND_QUERIES = Stream.of(
                    Machine.class, Derived.class, CallQueries.class, SwapDeviceQueries.class, TagStorageQueries.class)
            .map(Class::getName)
            .toList();

    @Override
    public String packageName() {
        return Machine.class.getPackageName();
    }

    /**
     * Selects the operations and the state. The rest of the module consists of the invariants and of lists of what to
     * run. {@code Bulk} is left out, since it only combines other operations, and the random runs never use it.
     */
    @Override
    public boolean includes(String className) {
        boolean isOperation =
                className.startsWith(Op.class.getPackageName() + ".") && !className.startsWith(Bulk.class.getName());
        boolean isState =
                className.startsWith(Page.class.getPackageName() + ".") || STATE_AND_QUERIES.contains(className);
        return isOperation || isState;
    }

    /** False: an exception does expose a mutant, but says nothing about the strength of the invariants. */
    @Override
    public boolean crashCountsAsKill() {
        return false;
    }

    @Override
    public List<Group> groups() {
        List<SeededBugRun> emptyStarts = Presets.forRandomTests().stream()
                .map(preset -> new SeededBugRun(preset, List.of()))
                .toList();
        return List.of(
                group("seeded bugs", SeededBugRun.committed(), RUNS_PER_BUG_RUN),
                group("presets", emptyStarts, RUNS_PER_PRESET));
    }

    /**
     * Makes the tests of a group. A start is a preset (a size of the model) and some first steps, such as the
     * counterexample of a seeded bug. Each test takes those steps, and then continues at random. Starts on large
     * machines are skipped, since the invariants take quadratic time.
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
            // The oracle returns the names of the violated invariants, first for the new state and then for the step.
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
