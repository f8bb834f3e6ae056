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

/** A run of some dozen steps in a small preset: from boot, or around the steps of a seeded bug or of an earlier run. */
public final class ShortRun {
    private static final int STEPS_AFTER_ORIGINAL = 24;
    private static final int MOST_STEPS_INSERTED = 6;

    private final LiveRun run;
    private final RandomNumbers random;
    private final Generator.RandomRun draws;
    private final RandomGoals goals;
    private final boolean testsRejections;

    /** @param testsRejections whether the implementation must also show that it rejects what the specification does */
    public ShortRun(Generator generator, LiveRun run, long seed, boolean testsRejections) {
        this.run = run;
        this.random = RandomNumbers.of(seed);
        this.draws = generator.randomRun(random.nextLong(), run::allows);
        this.goals = new RandomGoals(generator.preset(), run::allows, random);
        this.testsRejections = testsRejections;
        RandomRaces.enableIn(run, random);
    }

    /** Takes random steps from boot. */
    public void fromBoot() {
        draws.take(run, draws.length(), testsRejections);
    }

    /**
     * Leaves another run in its second half, since a bug tends to lie near a state that was hard to reach. Or asks the
     * reviewer's question, "and if this happens just here?": inserts a few steps anywhere, and goes on with the other
     * run.
     */
    public void around(List<Op> original) {
        int size = original.size();
        if (random.nextBoolean()) {
            follow(original.subList(0, size - random.nextInt(1 + size / 2)));
            draws.take(run, STEPS_AFTER_ORIGINAL, testsRejections);
        } else {
            int cut = 1 + random.nextInt(size);
            follow(original.subList(0, cut));
            insertSteps();
            follow(original.subList(cut, size));
            draws.take(run, STEPS_AFTER_ORIGINAL / 2, testsRejections);
        }
    }

    /** Takes the steps of the cleanup. */
    public void end() {
        new Cleanup(run, goals).append();
    }

    /** A call that begins here also ends here, or its process could not go on with the other run. */
    private void insertSteps() {
        Machine before = run.machine();
        draws.take(run, random.ofAnyScale(MOST_STEPS_INSERTED), testsRejections);
        for (MmId mm : before.mms().keys()) {
            if (before.mm(mm).call() == null) {
                run.reach(goals.finishCall(mm));
            }
        }
    }

    /** A shrunk run stores at most the tag 1. Here its pages get other tags too, so that there is something to lose. */
    private void follow(List<Op> steps) {
        for (Op op : steps) {
            if (!run.takeIfEnabled(op instanceof Raced raced && random.nextBoolean() ? raced.alone() : op)
                    || random.oneIn(3)) {
                continue;
            }
            if (op instanceof Stg stg) {
                run.reach(goals.store(stg.mm(), stg.va()));
            } else if (op instanceof Fault fault) {
                run.reach(goals.store(fault.mm(), fault.va()));
            } else if (op instanceof Large.Fault fault) {
                run.reach(goals.store(fault.mm(), fault.va().plus(random.nextInt(1 << fault.order()))));
                run.reach(goals.perhapsClean(fault.mm(), fault.va()));
            }
        }
    }
}
