package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.function.Supplier;

/**
 * Plans mutants: runs that randomly vary the steps of an earlier run, their parent. Another thread or computer may have
 * executed the parent, so a mutant first repeats it to learn its steps.
 */
record MutantPlanner(RunSchedule schedule, boolean testsRejections) {
    /** One in so many mutants may use every operation, even if its parent was restricted to a few. */
    private static final int WIDENED_ONE_IN = 2;

    PlannedRun plan(long number, long seed) {
        // The steps are drawn from the seed and the parent from ~seed, so that the two are independent.
        RandomNumbers choices = RandomNumbers.of(~seed);
        while (true) {
            // The first replayCount() runs only replay known bugs.
            long parentNumber = choices.nextLong(schedule.replayCount(), number);
            // Runs have consecutive seeds.
            long parentSeed = seed - (number - parentNumber);
            PlannedRun parent = schedule.planRun(parentNumber, parentSeed);
            // Only a short run of random single steps can be mutated.
            if (parent.script() instanceof ShortScript parentScript) {
                return planMutantOf(parent, parentScript, choosePreset(parent, choices), seed);
            }
        }
    }

    private static Preset choosePreset(PlannedRun parent, RandomNumbers choices) {
        if (choices.oneIn(WIDENED_ONE_IN) && !ModelSize.isLarge(parent.preset().bounds())) {
            return PresetVariants.widened(parent.preset());
        }
        return parent.preset();
    }

    private PlannedRun planMutantOf(PlannedRun parent, ShortScript parentScript, Preset preset, long seed) {
        Supplier<List<Op>> stepsOfParent = () -> {
            LiveRun repetition = new LiveRun(parent.boot(RunObserver.NONE)).limitedTo(parent.maxSteps());
            return parentScript.repeatOn(repetition);
        };
        ShortScript script = new ShortScript(() -> new Generator(preset), stepsOfParent, seed, testsRejections);
        int maxSteps = parent.maxSteps() + RunSchedule.MAX_SHORT_STEPS;
        return new PlannedRun(
                PlannedRun.Origin.MUTATED, schedule.design(), schedule.compare(), preset, maxSteps, script);
    }
}
