package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;

/** What another CPU does during a {@link Raced} step. */
public sealed interface Race permits PteRace, LockRace {
    /** Whether this can happen in a step from that state. */
    boolean isPossible(Machine m);

    /** The value of {@code race=} in a file. */
    String text();
}
