package dev.pagetwin.checker.memory.runner;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * How long a silence of the runner is a hang. A search meets dozens of hangs, so it takes a short limit. A hang counts
 * only if its C file is silent for the full one.
 */
final class Patience {
    private static final Duration FULL = Duration.ofSeconds(5);
    private static final Duration SHORT = Duration.ofMillis(100);
    private static final int FACTOR = 3;

    private final Duration full;
    private Duration brief;

    /** @param startUp how long the runner took to start, which tells a booted kernel from a fast emulator */
    Patience(Duration startUp) {
        full = FULL.plus(startUp.multipliedBy(FACTOR));
        brief = SHORT.plus(startUp.dividedBy(FACTOR));
    }

    Duration full() {
        return full;
    }

    synchronized Duration forACall() {
        return brief;
    }

    synchronized Duration forAChain() {
        return Collections.min(List.of(brief.multipliedBy(FACTOR), full));
    }

    /** After a false alarm. Returns false if the short limit is the full one already. */
    synchronized boolean grow() {
        boolean grows = brief.compareTo(full) < 0;
        brief = forAChain();
        return grows;
    }
}
