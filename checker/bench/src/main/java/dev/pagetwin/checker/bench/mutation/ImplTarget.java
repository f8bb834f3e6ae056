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
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sets up mutation testing of the optimised implementation. A mutant is a copy of the implementation with one
 * instruction changed, and a test kills the mutant by failing on it.
 *
 * <p>This class supplies two kinds of test, which both compare the implementation with the specification:
 * <ul>
 *   <li>the random and scripted runs of {@code ReferenceSearchTest}, with one group for each part of that suite;
 *   <li>replays of the seeded bugs, which are the known bugs that we keep in order to test pagetwin.
 * </ul>
 *
 * <p>{@link ChainsTarget} mutates the same code, but uses the jqwik tests.
 */
final class ImplTarget implements MutationTarget {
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
        for (SuitePart part : SuitePart.values()) {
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

    /** Runs the plan on both models. Returns the failing step and the name of the machine, or null if it passes. */
    private static @Nullable String findFailure(PlannedRun plan) {
        LiveRun run = new LiveRun(plan.boot(RunObserver.NONE)).limitedTo(plan.maxSteps());
        // The plan's script chooses the steps and takes them. The state invariants are skipped while the
        // implementation and the specification are in the same state.
        plan.script().accept(run.skippingInvariantsWhileEqual());
        return run.hasFailed()
                ? "step " + run.ops().size() + " in " + plan.preset().name()
                : null;
    }

    /**
     * One test for each seeded bug. Unlike the random runs, these are not sampled: a mutant gets all that it affects.
     */
    private static Group seededBugReplays() {
        List<Test> tests = new ArrayList<>();
        for (SeededBug bug : SeededBugs.ALL) {
            Counterexample counterexample = CexFiles.read(bug.file()).counterexample();
            tests.add(() -> findChangedEffect(bug, counterexample));
        }
        return new Group("seeded bugs", tests, /* isSampled= */ false);
    }

    /**
     * Replays the saved steps that show a bug. Returns null if the bug still has its recorded effect, and the steps
     * still pass without the bug. Otherwise returns the bug's id.
     */
    private static @Nullable String findChangedEffect(SeededBug bug, Counterexample counterexample) {
        boolean hasSameEffect = Reproduction.reproducesWithHarm(counterexample, bug.design(), Designs.reference());
        return hasSameEffect ? null : bug.id();
    }
}
