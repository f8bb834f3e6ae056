package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.finding.Finding;

/**
 * Says whether a kernel patch is to blame for a failure of a test program. The <i>base</i> is the kernel without the
 * patch, and the <i>baseline</i> is a file that lists known bugs.
 */
public sealed interface Judgement {
    /** The failure and its programs, which may have been shrunk. */
    Finding finding();

    /**
     * The patch is to blame: the failure repeats on a freshly booted kernel, and no {@link Rule} excuses it.
     *
     * @param baseCleared whether the failure may be published. False if its program might show a security bug of the
     *     base. That is so if the failure resembles such a bug, and the runs on the base could not rule it out. It is
     *     also so if the program has shown such a bug when it ran with another timing.
     */
    record New(Finding finding, boolean baseCleared) implements Judgement {
        public New(Finding finding) {
            this(finding, /* baseCleared= */ true);
        }
    }

    /** The patch is not to blame: the base has the bug too, or another {@link Rule} excuses the failure. */
    record Known(Finding finding, Rule rule) implements Judgement {}

    /** The runs show neither that the patch is to blame nor that it is not. */
    record Unconfirmed(Finding finding, Reason why) implements Judgement {}

    /**
     * The rules that excuse a failure. A report names the rule that applied. The string of each rule says when it
     * applies, and the comment says how a harmless patch would be blamed without it.
     */
    enum Rule {
        /** Applies only if there is no base to compare with. */
        BASELINE("the baseline lists it"),
        SAME_ON_BASE("the base fails in the same way"),
        /** The patch may add a cache that is still filling when the leak check ends, and so looks like a leak. */
        BOUNDED_CACHE("the slab cache stops growing when the program is repeated"),
        /**
         * An old bug can look different with the patch. For example, the crashing function may have a new name. Or the
         * bug makes a program read stale memory, which holds other values now.
         */
        BASE_FAILS_TOO("the base fails on the shrunk program too, in another way"),
        /**
         * The patch shifts the delay at which a race fails. It may also add or remove allocations, which changes the
         * allocation that fail-nth (Linux's fault injection) hits.
         */
        OTHER_TIMING("the base fails too with another delay or fail-nth"),
        /** The patch changes which page frames a program gets, and so what an old bug reads from stale memory. */
        OTHER_FRAMES("the base has the same outcome at another time or with other page frames"),
        /** The patch may change a policy, so that the program reaches an old bug that used to need other settings. */
        OTHER_SETTINGS("the base fails in the same way with other swap or reclaim settings"),
        /** The patch changes the kernel's size, and so the page frames. That alone can make an old bug show. */
        NO_CHANGED_CODE("the base is known to have such a bug, and no changed line ran"),
        /** An old race may fail by chance while the leak check reruns a program. Such a failure cannot be replayed. */
        KNOWN_AND_UNREPEATABLE("it does not repeat, and the base is known to have such a failure");

        private final String text;

        Rule(String text) {
            this.text = text;
        }

        /** The name in reports, such as {@code same-on-base}. */
        public String id() {
            return Output.lowerCaseName(this).replace('_', '-');
        }

        /** The name and the meaning. */
        public String text() {
            return id() + ": " + text;
        }
    }

    /** Why a failure is unconfirmed. */
    enum Reason {
        DOES_NOT_REPEAT("it does not repeat from the initial state"),
        DEPENDS_ON_TIMING("it hardly repeats at other times and with other page frames"),
        INTERRUPTED("the run was interrupted"),
        /** An oracle is one of the checks that watch a run, such as the check for leaks or for crashes. */
        BASE_FAILS_OTHERWISE("another oracle fails on the base, so the two cannot be compared"),
        BASE_FAILS_LATER("the base is known to have such a bug, and fails later in this program"),
        MORE_ERROR_PATHS("the base has it too, but for fewer values of fail-nth"),
        /** The patch may only have made an old bug easier to reach, or it may have added a very similar bug. */
        BASE_FAILS_NEARBY("the base fails too with one call added, dropped or moved, or given half of its range"),
        /**
         * The base has crashed like this on another program. Slightly edited programs did not crash the base, but that
         * proves little: there was no time to run them all, or the crash depends on timing.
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
