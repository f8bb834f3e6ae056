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

/** A random run of a few dozen steps on a small machine, from boot or as a variation of original steps. */
public final class ShortRun {
    private static final int STEPS_AFTER_ORIGINAL = 24;
    private static final int MOST_STEPS_INSERTED = 6;

    private final LiveRun run;
    private final RandomNumbers random;

    private final Generator.RandomRun randomSteps;

    private final RandomGoals goals;

    private final boolean testsRejections;

    public ShortRun(Generator generator, LiveRun run, long seed, boolean testsRejections) {
        this.run = run;
        this.random = RandomNumbers.of(seed);
        this.randomSteps = generator.randomRun(random.nextLong(), run::allows);
        this.goals = new RandomGoals(generator.preset(), run::allows, random);
        this.testsRejections = testsRejections;
        RandomRaces.enableIn(run, random);
    }

    public void takeStepsFromBoot() {
        int stepCount = randomSteps.stepsFromBoot();
        randomSteps.takeSteps(run, stepCount, testsRejections);
    }

    /**
     * Goes on at random from late in the steps, since bugs lie near states that were hard to reach, or inserts some.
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

    public void takeCleanupSteps() {
        new Cleanup(run, goals).appendReadBackAndTeardown();
    }

    /** Finishes the calls that the new steps have begun, because they would block the original's next steps. */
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

    /** Adds random tags, because a shrunk original may have hardly any for a bug to lose. */
    private void takeOriginalSteps(List<Op> steps) {
        for (Op original : steps) {
            Op step = original instanceof Raced raced && random.nextBoolean() ? raced.alone() : original;
            boolean hasSucceeded = run.takeIfEnabled(step);
            if (hasSucceeded && !random.oneIn(3)) {
                storeRandomTagsAfter(original);
            }
        }
    }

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
