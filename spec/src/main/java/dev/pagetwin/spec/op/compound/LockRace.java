package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;

/**
 * Another CPU holds one of a design's own locks, so that a trylock fails. It releases the lock once the step waits for
 * it. The specification has no such lock, and takes the step as usual. A design may then refuse to save tags.
 *
 * @param number which of the step's trylocks wants that lock, from 1. If the step has fewer, nothing happens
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
