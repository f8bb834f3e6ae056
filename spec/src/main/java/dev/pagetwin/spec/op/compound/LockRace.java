package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;

/**
 * Another CPU holds one of a design's own locks, so that a trylock fails. That CPU releases the lock if the design goes
 * on to a blocking lock call, or retries many times. The specification has no such lock, and takes the step as usual.
 * In a step with this race, a design is allowed to refuse to save tags.
 *
 * @param number which trylock fails: 1 for the step's first, and so on. If the step has fewer trylocks, none fails
 */
public record LockRace(int number) implements Race {
    @Override
    public boolean isPossible(Machine m) {
        return true;
    }

    @Override
    public String text() {
        return "lock:" + number;
    }
}
