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
 * The specification's operations and states, judged by the invariants alone: no implementation runs, and no recorded
 * result is compared. Each step is drawn from those that the mutant enables, so a weakened guard shows too.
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
     * The rest of the module judges, or lists what to run. A bulk call only strings operations together, and no preset
     * has one.
     */
    @Override
    public boolean includes(String className) {
        boolean isOperation =
                className.startsWith(Op.class.getPackageName() + ".") && !className.startsWith(Bulk.class.getName());
        boolean isState =
                className.startsWith(Page.class.getPackageName() + ".") || STATE_AND_QUERIES.contains(className);
        return isOperation || isState;
    }

    /** An exception shows the mistake, but says nothing about the invariants. */
    @Override
    public boolean crashesKill() {
        return false;
    }

    @Override
    public List<Group> groups() {
        List<SeededBugRun> boots = Presets.forRandomTests().stream()
                .map(preset -> new SeededBugRun(preset, List.of()))
                .toList();
        return List.of(
                group("seeded bugs", SeededBugRun.committed(), RUNS_PER_BUG_RUN),
                group("presets", boots, RUNS_PER_PRESET));
    }

    /** Random runs that continue each start on a small machine. On a large one, the invariants take quadratic time. */
    private static Group group(String name, List<SeededBugRun> starts, int runsPerStart) {
        List<Test> tests = new ArrayList<>();
        for (SeededBugRun start : starts) {
            if (!ModelSize.isLarge(start.preset().bounds())) {
                for (int run = 0; run < runsPerStart; run++) {
                    long seed = tests.size();
                    tests.add(() -> failure(start, seed));
                }
            }
        }
        return new Group(name, tests);
    }

    private static @Nullable String failure(SeededBugRun start, long seed) {
        // A generator keeps operations that the mutated package has made, so no two runs share one.
        Generator.RandomRun random = new Generator(start.preset()).randomRun(seed);
        Oracle oracle = new Oracle();
        Machine machine = Machine.boot(start.preset().bounds());
        for (int step = 0; step < start.ops().size() + random.length(); step++) {
            Op op = step < start.ops().size() ? start.ops().get(step) : random.next(machine);
            Outcome outcome = op.apply(machine);
            List<String> broken = oracle.judge(outcome.machine());
            broken.addAll(oracle.judge(new TakenStep(machine, op, outcome)));
            if (!broken.isEmpty()) {
                return Ops.kindOf(op) + ", step " + (step + 1) + " in "
                        + start.preset().name() + ", breaks " + String.join(", ", broken);
            }
            machine = outcome.machine();
        }
        return null;
    }
}
