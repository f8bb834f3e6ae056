package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.KnownScenario;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The implementation, judged by lockstep runs. */
final class ImplTarget implements Target {
    private static final int RUNS = 4_000;

    @Override
    public String packageName() {
        return Kernel.class.getPackageName();
    }

    @Override
    public boolean crashesKill() {
        return true;
    }

    @Override
    public List<Group> groups() {
        Design design = Designs.reference();
        RunSchedule schedule =
                new RunSchedule(design, Designs.compare(design), Presets.DEFAULT, KnownScenario.committed());
        return List.of(group(
                design.name(),
                IntStream.range(0, RUNS)
                        .mapToObj(number -> schedule.run(number, number))
                        .toList()));
    }

    private static Group group(String name, List<PlannedRun> plans) {
        return new Group(
                name, plans.stream().<Test>map(plan -> () -> failure(plan)).toList());
    }

    private static @Nullable String failure(PlannedRun plan) {
        LiveRun run = new LiveRun(plan.boot(Observer.NONE)).limitedTo(plan.maxSteps());
        plan.script().accept(run.withShortcuts());
        return run.hasFailed()
                ? "step " + run.ops().size() + " in " + plan.preset().name()
                : null;
    }
}
