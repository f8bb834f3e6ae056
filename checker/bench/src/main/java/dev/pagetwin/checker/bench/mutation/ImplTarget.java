package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.jqwik.ImplementationChains;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sets up mutation testing of the optimised implementation, also called the reference. A mutant is a copy of the
 * implementation with one instruction changed, and a test kills the mutant by failing on it. This class supplies the
 * tests, which all compare the implementation with the specification.
 *
 * @param byChains which test suite to use. If true, jqwik's action chains (random sequences of steps), as in
 *     {@code ImplementationTest}. If false, the runs of pagetwin's own search engine, as in {@code ReferenceSearchTest}
 */
record ImplTarget(boolean byChains) implements MutationTarget {
    /** The number of chains, which is jqwik's default number of tries for a property. */
    private static final int TRIES = 1_000;

    @Override
    public String packageName() {
        return Kernel.class.getPackageName();
    }

    @Override
    public boolean crashCountsAsKill() {
        return true;
    }

    @Override
    public List<Group> groups() {
        if (byChains) {
            // A design is a variant of the implementation that has its own code for saving tags.
            return List.of(
                    chains("the reference's chains", ImplementationChains.ofReference(), TRIES),
                    chains(
                            "the other designs' chains",
                            ImplementationChains.ofOtherDesigns(),
                            ImplementationChains.TRIES_OF_OTHER_DESIGNS));
        }
        List<Group> groups = new ArrayList<>();
        for (SuitePart part : SuitePart.values()) {
            groups.add(engineRuns(part.text(), part.runs(SuitePart.SEED)));
        }
        // A mutant gets only a sample of the tests of each group above, but all tests of this last group.
        List<Test> replays = SeededBugs.ALL.stream().map(ImplTarget::replayOf).toList();
        groups.add(new Group("seeded bugs", replays, /* isSampled= */ false));
        return groups;
    }

    /** Returns a group of {@code tries} tests. Each test runs one chain, with the test's number as the random seed. */
    private static Group chains(String name, Arbitrary<ActionChain<Twin>> property, int tries) {
        RandomGenerator<ActionChain<Twin>> chains = property.generator(tries);
        List<Test> tests = IntStream.range(0, tries)
                .<Test>mapToObj(number ->
                        () -> findFailure(chains.next(RandomNumbers.of(number)).value()))
                .toList();
        return new Group(name, tests);
    }

    /** Runs a chain, and returns where it failed, or null if it passed. */
    private static @Nullable String findFailure(ActionChain<Twin> chain) {
        try {
            chain.run();
            return null;
        } catch (AssertionError e) {
            return "action " + chain.transformations().size();
        }
    }

    /**
     * Returns a test that replays the saved counterexample of a seeded bug, which is a bug that we have planted on
     * purpose. The test passes, and returns null, if the bug still has its recorded effect. If a mutant changes that
     * effect, the test fails, and returns the bug's id.
     */
    private static Test replayOf(SeededBug bug) {
        Counterexample cex = CexFiles.read(bug.file()).counterexample();
        return () -> {
            boolean hasRecordedEffect = new Replay(Run::of).reproducesWithHarm(cex, bug.design(), Designs.reference());
            return hasRecordedEffect ? null : bug.id();
        };
    }

    /** Returns a group with one test for each planned run of pagetwin's search engine. */
    private static Group engineRuns(String name, List<PlannedRun> plans) {
        return new Group(
                name, plans.stream().<Test>map(plan -> () -> findFailure(plan)).toList());
    }

    /** Boots the plan's machine and runs the plan. Returns the failing step and the machine's name, or null. */
    private static @Nullable String findFailure(PlannedRun plan) {
        LiveRun run = new LiveRun(plan.boot(RunObserver.NONE)).limitedTo(plan.maxSteps());
        // The plan's script chooses the steps and takes them. The invariants are checked only when the states of the
        // implementation and the specification differ.
        plan.script().accept(run.skippingInvariantsWhileEqual());
        return run.hasFailed()
                ? "step " + run.ops().size() + " in " + plan.preset().name()
                : null;
    }
}
