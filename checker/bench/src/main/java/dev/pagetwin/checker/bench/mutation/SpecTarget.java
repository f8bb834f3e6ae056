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
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Mutates the specification, to measure its invariants: only a broken invariant kills a mutant. The random steps are
 * drawn from those that the mutant allows, so a weakened precondition is exercised.
 */
final class SpecTarget implements MutationTarget {
    private static final int TESTS_PER_PRESET = 12;
    private static final int TESTS_PER_SEEDED_BUG = 4;

    private static final List<String> STATE_AND_QUERIES = Stream.of(
                    Machine.class, Derived.class, CallQueries.class, SwapDeviceQueries.class, TagStorageQueries.class)
            .map(Class::getName)
            .toList();

    private record Start(Preset preset, List<Op> fixedSteps) {}

    @Override
    public String packageName() {
        return Machine.class.getPackageName();
    }

    /** Excludes invariants, presets and {@code Bulk}, which only combines other operations and no test uses. */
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
        List<Start> fromBoot = Presets.forRandomTests().stream()
                .map(preset -> new Start(preset, /* fixedSteps= */ List.of()))
                .toList();
        List<Start> fromSeededBugs = SeededBugRun.committed().stream()
                .map(bugRun -> new Start(bugRun.preset(), bugRun.ops()))
                .toList();
        return List.of(
                group("seeded bugs", fromSeededBugs, TESTS_PER_SEEDED_BUG),
                group("presets", fromBoot, TESTS_PER_PRESET));
    }

    private static Group group(String name, List<Start> starts, int testsPerStart) {
        List<Test> tests = new ArrayList<>();
        for (Start start : starts) {
            // Checking the invariants takes time quadratic in the size of the model, so skip large models.
            if (ModelSize.isLarge(start.preset().bounds())) {
                continue;
            }
            for (int i = 0; i < testsPerStart; i++) {
                long randomSeed = tests.size();
                tests.add(() -> findViolation(start, randomSeed));
            }
        }
        return new Group(name, tests);
    }

    private static @Nullable String findViolation(Start start, long randomSeed) {
        Preset preset = start.preset();
        List<Op> fixedSteps = start.fixedSteps();
        // Each test needs a new generator, since a generator caches operations, which an earlier mutant may have built.
        Generator.RandomRun randomSteps = new Generator(preset).randomRun(randomSeed);
        Oracle invariants = new Oracle();
        Machine machine = Machine.boot(preset.bounds());
        for (int step = 0; step < fixedSteps.size() + randomSteps.stepsFromBoot(); step++) {
            Op op = step < fixedSteps.size() ? fixedSteps.get(step) : randomSteps.next(machine);
            Outcome outcome = op.apply(machine);
            List<String> brokenNames = invariants.brokenStateInvariants(outcome.machine());
            brokenNames.addAll(invariants.brokenStepInvariants(new TakenStep(machine, op, outcome)));
            if (!brokenNames.isEmpty()) {
                return Ops.kindOf(op) + ", step " + (step + 1) + " in " + preset.name() + ", breaks "
                        + String.join(", ", brokenNames);
            }
            machine = outcome.machine();
        }
        return null;
    }
}
