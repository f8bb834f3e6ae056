package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;

/** One step in the triage of a failure, and its result. */
public sealed interface Attempt {
    /** The programs ran again from the initial state. */
    record Repeat(boolean failsAgain) implements Attempt {}

    /** The programs were shrunk. The numbers count the calls of all of them. */
    record Shrink(int callsBefore, int callsAfter) implements Attempt {
        static Shrink of(Finding before, Finding after) {
            return new Shrink(calls(before), calls(after));
        }

        private static int calls(Finding finding) {
            return finding.programs().stream()
                    .mapToInt(program -> program.calls().size())
                    .sum();
        }
    }

    /**
     * The base was asked for the failure.
     *
     * @param variants how many variants of the programs it ran; 0 if it ran them unchanged
     */
    record OnBase(Question question, int variants, Answer answer) implements Attempt {
        static OnBase of(Question question, Noise.Decision<?> decision) {
            Answer answer = switch (decision.cause()) {
                case BASE -> Answer.FAILS;
                case PATCH, CHANCE -> Answer.NOT_SHOWN;
                case UNKNOWN -> Answer.UNFINISHED;
            };
            return new OnBase(question, decision.answered(), answer);
        }
    }

    /** How the base was asked. */
    enum Question {
        SAME_PROGRAM,
        SHRUNK_PROGRAM,
        MORE_REPETITIONS,
        OTHER_FAILURE,
        OTHER_SLAB_CACHE,
        OTHER_TIMING,
        OTHER_FRAMES,
        OTHER_SETTINGS,
        LATER_CALLS,
        NEARBY_PROGRAMS,
        NEARBY_TIMING
    }

    /** What the base has answered. */
    enum Answer {
        FAILS,
        NOT_SHOWN,
        LACKS_A_CALL,
        /** A budget or an interrupt has ended the variants. */
        UNFINISHED
    }
}
