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
 * Selects the reference implementation for mutation testing. A mutant is a copy with one instruction changed. Mutants
 * are judged by one of two test suites, both of which compare it with the specification: the random runs of pagetwin's
 * own engine, as in {@code ReferenceSearchTest}, or jqwik's action chains (random sequences of operations), as in
 * {@code ImplementationTest}.
 *
 * @param byChains true for jqwik's chains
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
            return List.of(
                    chains("the reference's chains", ImplementationChains.ofReference(), TRIES),
                    chains(
                            "the other designs' chains",
                            ImplementationChains.ofOtherDesigns(),
                            ImplementationChains.TRIES_OF_OTHER_DESIGNS));
        }
        List<Group> groups = new ArrayList<>();
        for (SuitePart part : SuitePart.values()) {
            groups.add(group(part.text(), part.runs(SuitePart.SEED)));
        }
        groups.add(new Group(
                "seeded bugs", SeededBugs.ALL.stream().map(ImplTarget::replayOf).toList(), /* isSampled= */ false));
        return groups;
    }

    /** A test for each of {@code tries} chains, with the test's number as its random seed. */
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
     * A test that replays the committed counterexample of a seeded bug (a deliberate mistake in a design). The test
     * returns null, for a pass, if the bug still shows, and otherwise the bug's id.
     */
    private static Test replayOf(SeededBug bug) {
        Counterexample cex = CexFiles.read(bug.file()).counterexample();
        return () -> new Replay(Run::of).reproducesWithHarm(cex, bug.design(), Designs.reference()) ? null : bug.id();
    }

    private static Group group(String name, List<PlannedRun> plans) {
        return new Group(
                name, plans.stream().<Test>map(plan -> () -> findFailure(plan)).toList());
    }

    /** Makes a run of pagetwin's engine, and returns where it failed, or null if it passed. */
    private static @Nullable String findFailure(PlannedRun plan) {
        LiveRun run = new LiveRun(plan.boot(RunObserver.NONE)).limitedTo(plan.maxSteps());
        // The script chooses the steps, and takes them on the run.
        plan.script().accept(run.skippingInvariantsWhileEqual());
        return run.hasFailed()
                ? "step " + run.ops().size() + " in " + plan.preset().name()
                : null;
    }
}
