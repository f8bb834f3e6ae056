package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.Kernel;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The implementation, judged by the tries of the properties in {@code ImplementationTest}. */
final class ImplTarget implements MutationTarget {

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
        List<Group> groups = new ArrayList<>();
        for (SuitePart part : SuitePart.values()) {
            groups.add(group(part.text(), part.runs(SuitePart.SEED)));
        }
        groups.add(new Group(
                "seeded bugs", SeededBugs.ALL.stream().map(ImplTarget::replayOf).toList(), /* isSampled= */ false));
        return groups;
    }

    private static Test replayOf(SeededBug bug) {
        Counterexample cex = CexFiles.read(bug.file()).counterexample();
        return () -> new Replay(Run::of).reproducesWithHarm(cex, bug.design(), Designs.reference()) ? null : bug.id();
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
