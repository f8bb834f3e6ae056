package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * A random run of a few dozen steps on a small machine. It either takes random steps from boot, or varies an
 * <em>original</em> list of steps. The original is an earlier run, the counterexample of a bug that we planted on
 * purpose, or the steps of a {@link PartialFolio}.
 */
public final class ShortRun {
    private static final int STEPS_AFTER_ORIGINAL = 24;
    private static final int MOST_STEPS_INSERTED = 6;

    private final LiveRun run;
    private final RandomNumbers random;

    /** Draws single random steps. */
    private final Generator.RandomRun randomSteps;

    /** Supplies <em>goals</em>: actions of several steps, such as "finish this system call". */
    private final RandomGoals goals;

    private final boolean testsRejections;

    /**
     * @param testsRejections whether the implementation must also show that it rejects the steps that the specification
     *     rejects
     */
    public ShortRun(Generator generator, LiveRun run, long seed, boolean testsRejections) {
        this.run = run;
        this.random = RandomNumbers.of(seed);
        this.randomSteps = generator.randomRun(random.nextLong(), run::allows);
        this.goals = new RandomGoals(generator.preset(), run::allows, random);
        this.testsRejections = testsRejections;
        RandomRaces.enableIn(run, random);
    }

    /** Takes random steps from boot. */
    public void takeStepsFromBoot() {
        int stepCount = randomSteps.stepsFromBoot();
        randomSteps.takeSteps(run, stepCount, testsRejections);
    }

    /**
     * Varies the original steps in one of two ways, with equal chance:
     *
     * <ul>
     *   <li>Follows them to a point in their second half, and goes on at random. Bugs tend to lie near states that were
     *       hard to reach.
     *   <li>Inserts a few random steps at any point, follows the rest, and adds some more random steps.
     * </ul>
     */
    public void varyOriginal(List<Op> original) {
        int size = original.size();
        if (random.nextBoolean()) {
            int omittedSteps = random.nextInt(1 + size / 2);
            takeOriginalSteps(original.subList(0, size - omittedSteps));
            randomSteps.takeSteps(run, STEPS_AFTER_ORIGINAL, testsRejections);
        } else {
            int cut = 1 + random.nextInt(size);
            takeOriginalSteps(original.subList(0, cut));
            insertSteps();
            takeOriginalSteps(original.subList(cut, size));
            randomSteps.takeSteps(run, STEPS_AFTER_ORIGINAL / 2, testsRejections);
        }
    }

    /** Ends the run with the steps that read all tags back and free all memory. */
    public void takeCleanupSteps() {
        new Cleanup(run, goals).appendReadBackAndTeardown();
    }

    /**
     * Takes a few random steps. Then finishes any system call or fault that these steps have begun, because a process
     * in the middle of a call could not take the original's next steps.
     */
    private void insertSteps() {
        Machine before = run.machine();
        randomSteps.takeSteps(run, random.nextLogUniform(MOST_STEPS_INSERTED), testsRejections);
        for (MmId mm : before.mms().keys()) {
            // A call that the original has begun is left for the original to finish.
            if (before.mm(mm).call() == null) {
                run.takeStepsOf(goals.finishCall(mm));
            }
        }
    }

    /**
     * Takes the original's steps, and skips any that the specification rejects.
     *
     * <p>The original may have been shrunk until it has hardly any tags, and a bug would then have no tags to lose. So
     * this method stores random tags after two in three faults and tag stores ({@code Stg}).
     */
    private void takeOriginalSteps(List<Op> steps) {
        for (Op original : steps) {
            // A Raced step includes a race with another CPU. Half of the time, take the step without the race.
            Op step = original instanceof Raced raced && random.nextBoolean() ? raced.alone() : original;
            boolean hasSucceeded = run.takeIfEnabled(step);
            if (hasSucceeded && !random.oneIn(3)) {
                storeRandomTagsAfter(original);
            }
        }
    }

    /** Does nothing unless the original step is a tag store or a fault, and has no race. */
    private void storeRandomTagsAfter(Op op) {
        switch (op) {
            case Stg stg -> run.takeStepsOf(goals.storeTagsAndData(stg.mm(), stg.va()));
            case Fault fault -> run.takeStepsOf(goals.storeTagsAndData(fault.mm(), fault.va()));
            case Large.Fault fault -> {
                Va pageOfFolio = fault.va().plus(random.nextInt(1 << fault.order()));
                run.takeStepsOf(goals.storeTagsAndData(fault.mm(), pageOfFolio));
                // Perhaps clear the dirty and access flags, so that the hardware can set them again in a race.
                run.takeStepsOf(goals.perhapsMakePtesCleanAndOld(fault.mm(), fault.va()));
            }
            default -> {}
        }
    }
}
