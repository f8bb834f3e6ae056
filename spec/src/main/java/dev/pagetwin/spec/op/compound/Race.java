package dev.pagetwin.spec.op.compound;

import dev.pagetwin.spec.Machine;

/** What another CPU does during a {@link Raced} step. */
public sealed interface Race permits PteRace, LockRace {
    boolean isPossible(Machine m);

    /** The value of {@code race=} in a file. */
    String text();
}
