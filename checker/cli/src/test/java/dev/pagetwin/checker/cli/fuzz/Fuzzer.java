package dev.pagetwin.checker.cli.fuzz;

import java.time.Duration;

/** Where Jazzer enters. The target's name is the property {@code pagetwin.fuzz}. */
public final class Fuzzer {
    private static final FuzzTarget TARGET = FuzzTargets.named(System.getProperty("pagetwin.fuzz", ""));

    /** All inputs are small, so one that takes seconds has found a slow algorithm. */
    private static final Guard GUARD = new Guard(TARGET, Duration.ofSeconds(2));

    private Fuzzer() {}

    /** Warms up, so that one-time work such as class loading is not charged to an input. */
    public static void fuzzerInitialize() throws Exception {
        for (byte[] seed : TARGET.seeds()) {
            TARGET.take(seed);
        }
        for (FuzzCorpus.Input input : FuzzCorpus.of(TARGET)) {
            TARGET.take(input.bytes());
        }
    }

    /** One input. */
    public static void fuzzerTestOneInput(byte[] input) throws Exception {
        GUARD.take(input);
    }

    /** The end. */
    public static void fuzzerTearDown() {
        System.err.println(GUARD.summary());
    }
}
