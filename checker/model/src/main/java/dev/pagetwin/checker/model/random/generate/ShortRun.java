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
import java.util.List;

/**
 * A random run of some dozen steps on a small machine. It either takes random steps from boot, or varies an
 * <em>original</em>: the steps of an earlier run, or of the counterexample of a seeded (deliberately planted) bug.
 */
public final class ShortRun {
    private static final int STEPS_AFTER_ORIGINAL = 24;
    private static final int MOST_STEPS_INSERTED = 6;

    private final LiveRun run;
    private final RandomNumbers random;
    private final Generator.RandomRun draws;
    private final RandomGoals goals;
    private final boolean testsRejections;

    /**
     * @param testsRejections whether the implementation must also show that it rejects the steps that the specification
     *     rejects
     */
    public ShortRun(Generator generator, LiveRun run, long seed, boolean testsRejections) {
        this.run = run;
        this.random = RandomNumbers.of(seed);
        this.draws = generator.randomRun(random.nextLong(), run::allows);
        this.goals = new RandomGoals(generator.preset(), run::allows, random);
        this.testsRejections = testsRejections;
        RandomRaces.enableIn(run, random);
    }

    /** Takes random steps from boot. */
    public void takeStepsFromBoot() {
        draws.takeSteps(run, draws.length(), testsRejections);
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
            takeOriginalSteps(original.subList(0, size - random.nextInt(1 + size / 2)));
            draws.takeSteps(run, STEPS_AFTER_ORIGINAL, testsRejections);
        } else {
            int cut = 1 + random.nextInt(size);
            takeOriginalSteps(original.subList(0, cut));
            insertSteps();
            takeOriginalSteps(original.subList(cut, size));
            draws.takeSteps(run, STEPS_AFTER_ORIGINAL / 2, testsRejections);
        }
    }

    /** Takes the steps of the cleanup. */
    public void takeCleanupSteps() {
        new Cleanup(run, goals).append();
    }

    /**
     * Takes a few random steps. Then finishes any call that these steps have begun, because a process that is in a call
     * could not take the original's next steps.
     */
    private void insertSteps() {
        Machine before = run.machine();
        draws.takeSteps(run, random.nextLogUniform(MOST_STEPS_INSERTED), testsRejections);
        for (MmId mm : before.mms().keys()) {
            if (before.mm(mm).call() == null) {
                run.takeStepsOf(goals.finishCall(mm));
            }
        }
    }

    /**
     * Takes the original's steps, and skips any that the specification rejects. A step with a race loses the race half
     * of the time. After most faults and tag stores, random tags are stored too. The original may be a shrunk run with
     * hardly any tags, in which a bug would have no tags to lose.
     */
    private void takeOriginalSteps(List<Op> steps) {
        for (Op op : steps) {
            Op step = op instanceof Raced raced && random.nextBoolean() ? raced.alone() : op;
            if (!run.takeIfEnabled(step) || random.oneIn(3)) {
                continue;
            }
            if (op instanceof Stg stg) {
                run.takeStepsOf(goals.store(stg.mm(), stg.va()));
            } else if (op instanceof Fault fault) {
                run.takeStepsOf(goals.store(fault.mm(), fault.va()));
            } else if (op instanceof Large.Fault fault) {
                run.takeStepsOf(goals.store(fault.mm(), fault.va().plus(random.nextInt(1 << fault.order()))));
                run.takeStepsOf(goals.perhapsMakePtesCleanAndOld(fault.mm(), fault.va()));
            }
        }
    }
}
