package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.finding.Finding;

/**
 * The result of triage: whether the patch is to blame for a failure. The <i>base</i> is the kernel without the patch,
 * and the <i>baseline</i> is a file that lists known bugs.
 */
public sealed interface Judgement {
    /** The failure, confirmed and shrunk as far as the judgement needed that. */
    Finding finding();

    /**
     * The patch is to blame: the failure repeats from the initial state, and no {@link Rule} excuses it.
     *
     * @param baseCleared false if the failure must stay private, since its program might show a security bug of the
     *     base. Either it resembles such a bug and {@link BaseInquiry} could not rule that out, or another timing has
     *     shown one.
     */
    record New(Finding finding, boolean baseCleared) implements Judgement {
        public New(Finding finding) {
            this(finding, /* baseCleared= */ true);
        }
    }

    /** The failure is a bug of the base, or of the baseline. */
    record Known(Finding finding, Rule rule) implements Judgement {}

    /** The failure can be neither blamed nor excused. */
    record Unconfirmed(Finding finding, Reason why) implements Judgement {}

    /**
     * The rules by which a failure is known, and so not blamed on the patch. A report names the rule that applied. The
     * comment on a rule says why it is needed.
     */
    enum Rule {
        /** The baseline lists the failure. This applies only without a base. */
        BASELINE("the baseline lists it"),
        SAME_ON_BASE("the base fails in the same way"),
        /** A patch may add a slab cache that holds more objects than a leak check makes runs. */
        BOUNDED_CACHE("the slab cache stops growing when the program is repeated"),
        /** A patch may rename a function, and stale memory decides whether a value is lost or wrong. */
        BASE_FAILS_TOO("the base fails on the shrunk program too, in another way"),
        /** Any patch moves the window of a race, and may add or remove allocations. */
        OTHER_TIMING("the base fails too with another delay or fail-nth"),
        /** Any patch changes which page frames a program gets, and so what stale memory holds. */
        OTHER_FRAMES("the base has the same outcome at another time or with other page frames"),
        /** A patch that changes a policy can lead a program to a bug that the base is known to have. */
        OTHER_SETTINGS("the base fails in the same way with other swap or reclaim settings"),
        /** The symptom of a bug can depend on page frames, and these move with the size of the kernel. */
        NO_CHANGED_CODE("the base is known to have such a bug, and no changed line ran"),
        /** A race may fail only while a leak check repeats it. No counterexample leads to that state. */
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
        BASE_FAILS_OTHERWISE("another oracle fails on the base, so the two cannot be compared"),
        BASE_FAILS_LATER("the base is known to have such a bug, and fails later in this program"),
        MORE_ERROR_PATHS("the base has it too, but for fewer values of fail-nth"),
        /** The patch may only make a bug of the base easier to reach, or add a very similar one. */
        BASE_FAILS_NEARBY("the base fails too with one call added, dropped or moved, or given half of its range"),
        /** Nearby programs could not rule the base's crash out: they are too costly, or depend on timing. */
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
