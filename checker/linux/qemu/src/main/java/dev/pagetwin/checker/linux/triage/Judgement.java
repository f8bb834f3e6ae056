package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.finding.Finding;

/** Whether a patch is to blame for a failure. */
public sealed interface Judgement {
    Finding finding();

    /**
     * The failure repeats on a freshly booted kernel, and no {@link Rule} excuses it.
     *
     * @param baseCleared false if it must not be published: it resembles a security bug of the base that the runs could
     *     not rule out, or has shown one with another timing
     */
    record New(Finding finding, boolean baseCleared) implements Judgement {
        public New(Finding finding) {
            this(finding, /* baseCleared= */ true);
        }
    }

    record Known(Finding finding, Rule rule) implements Judgement {}

    record Unconfirmed(Finding finding, Reason why) implements Judgement {}

    /** The rules that excuse a failure. Each comment says how a harmless patch would be blamed without the rule. */
    enum Rule {
        /** Applies only if there is no base to compare with. */
        BASELINE("the baseline lists it"),
        SAME_ON_BASE("the base fails in the same way"),
        /** The patch may add a cache that is still filling when the leak check ends, and so looks like a leak. */
        BOUNDED_CACHE("the slab cache stops growing when the program is repeated"),
        /** An old bug can look different: the crashing function has a new name, or stale memory holds other values. */
        BASE_FAILS_TOO("the base fails on the shrunk program too, in another way"),
        /** The patch shifts the delay at which a race fails, or changes which allocation fail-nth hits. */
        OTHER_TIMING("the base fails too with another delay or fail-nth"),
        /** The patch changes which page frames a program gets, and so what an old bug reads from stale memory. */
        OTHER_FRAMES("the base has the same outcome at another time or with other page frames"),
        /** The patch may change a policy, so that the program reaches an old bug that used to need other settings. */
        OTHER_SETTINGS("the base fails in the same way with other swap or reclaim settings"),
        /** The patch changes the kernel's size, and so the page frames, which alone can make an old bug show. */
        NO_CHANGED_CODE("the base is known to have such a bug, and no changed line ran"),
        /** An old race may fail by chance while the leak check reruns a program. Such a failure cannot be replayed. */
        KNOWN_AND_UNREPEATABLE("it does not repeat, and the base is known to have such a failure");

        private final String text;

        Rule(String text) {
            this.text = text;
        }

        public String id() {
            return Output.lowerCaseName(this).replace('_', '-');
        }

        public String text() {
            return id() + ": " + text;
        }
    }

    enum Reason {
        DOES_NOT_REPEAT("it does not repeat from the initial state"),
        DEPENDS_ON_TIMING("it hardly repeats at other times and with other page frames"),
        INTERRUPTED("the run was interrupted"),
        BASE_FAILS_OTHERWISE("another oracle fails on the base, so the two cannot be compared"),
        BASE_FAILS_LATER("the base is known to have such a bug, and fails later in this program"),
        MORE_ERROR_PATHS("the base has it too, but for fewer values of fail-nth"),
        /** The patch may only have made an old bug easier to reach, or it may have added a very similar bug. */
        BASE_FAILS_NEARBY("the base fails too with one call added, dropped or moved, or given half of its range"),
        /**
         * Edited programs did not crash the base, which proves little: not all have run, or the crash depends on
         * timing.
         */
        NEW_PATH_TO_KNOWN_CRASH("the base has this crash too, but not on this program");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }
}
