package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Reproduction;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.manager.Manager;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Mutates the implementation, and tests it with the runs of {@code ReferenceSearchTest} and the seeded bugs. */
class ImplTarget implements MutationTarget {
    @Override
    public String packageName() {
        return Kernel.class.getPackageName();
    }

    @Override
    public boolean includes(String className) {
        return !className.startsWith(Manager.class.getPackageName());
    }

    @Override
    public boolean crashCountsAsKill() {
        return true;
    }

    @Override
    public List<Group> groups() {
        List<Group> groups = new ArrayList<>();
        // A whole search is too long a test for each mutant.
        for (SuitePart part : EnumSet.complementOf(EnumSet.of(SuitePart.BULK_SEARCH))) {
            groups.add(randomRunsOf(part));
        }
        groups.add(seededBugReplays());
        return groups;
    }

    private static Group randomRunsOf(SuitePart part) {
        List<Test> tests = new ArrayList<>();
        for (PlannedRun plan : part.runs(SuitePart.SEED)) {
            tests.add(() -> findFailure(plan));
        }
        return new Group(/* name= */ part.text(), tests);
    }

    private static @Nullable String findFailure(PlannedRun plan) {
        LiveRun run = new LiveRun(plan.boot(RunObserver.NONE)).limitedTo(plan.maxSteps());
        plan.script().accept(run.skippingInvariantsWhileEqual());
        return run.hasFailed()
                ? "step " + run.ops().size() + " in " + plan.preset().name()
                : null;
    }

    /** Not sampled: a mutant gets all the replays that it affects. */
    private static Group seededBugReplays() {
        List<Test> tests = new ArrayList<>();
        for (SeededBug bug : SeededBugs.ALL) {
            Counterexample counterexample = CexFiles.read(bug.file()).counterexample();
            tests.add(() -> findChangedEffect(bug, counterexample));
        }
        return new Group("seeded bugs", tests, /* isSampled= */ false);
    }

    /** Null if the bug still has its recorded effect and the steps pass without it; else the bug's id. */
    private static @Nullable String findChangedEffect(SeededBug bug, Counterexample counterexample) {
        boolean hasSameEffect = Reproduction.reproducesWithHarm(counterexample, bug.design(), Designs.reference());
        return hasSameEffect ? null : bug.id();
    }
}
