package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.Optional;

/** The system properties with which CI sets the seed and the budget of contracts and properties. */
final class TestOptions {
    static final String SEED = "pagetwin.seed";
    static final String TRIES = "pagetwin.tries";

    /** A search plans all its runs before the first, so their number needs a limit. */
    private static final int MAX_TRIES = 1_000_000;

    private TestOptions() {}

    /** @throws BadInput if the value is no seed */
    static Optional<Long> seed() {
        return number(SEED, Long.MIN_VALUE, Long.MAX_VALUE, "a whole number of 64 bits, such as a test has printed");
    }

    /** @throws BadInput if the value is no such number */
    static Optional<Integer> tries() {
        return number(TRIES, 1, MAX_TRIES, "a number of chains from 1 to " + MAX_TRIES)
                .map(Math::toIntExact);
    }

    private static Optional<Long> number(String name, long min, long max, String expected) {
        String text = System.getProperty(name);
        if (text == null) {
            return Optional.empty();
        }
        String problem = "-D" + name + ": found '" + text + "', expected " + expected;
        long value;
        try {
            value = Long.parseLong(text);
        } catch (NumberFormatException _) {
            throw new BadInput(problem);
        }
        if (value < min || value > max) {
            throw new BadInput(problem);
        }
        return Optional.of(value);
    }
}
