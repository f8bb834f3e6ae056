package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;

/** An entry in the log of what triage has tried for a failure, and with what result. Reports print this log. */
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
     * Triage has tried to get the failure on the base, the kernel without the patch.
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

    /** What was tried on the base. {@link Judge} asks the first two questions, and {@link BaseInquiry} the others. */
    enum Question {
        /** The failing programs as they are. */
        SAME_PROGRAM,
        /** The shrunk programs. */
        SHRUNK_PROGRAM,
        /** The programs with the full leak check, which repeats them more often. */
        MORE_REPETITIONS,
        /** Whether the base fails on the programs in any other way. */
        OTHER_FAILURE,
        /** Whether the base leaks as much from another slab cache. */
        OTHER_SLAB_CACHE,
        /** Other delays and other values of fail-nth. */
        OTHER_TIMING,
        /** A later start and other page frames. */
        OTHER_FRAMES,
        /** Other settings for swap and reclaim. */
        OTHER_SETTINGS,
        /** Whether the base fails in the calls after the failing one. */
        LATER_CALLS,
        /** The {@link NearbyPrograms}. */
        NEARBY_PROGRAMS,
        /** The nearby programs, each with slightly shifted timings. */
        NEARBY_TIMING
    }

    /** What the base has answered. */
    enum Answer {
        FAILS,
        NOT_SHOWN,
        /** The base does not support a call of the programs, so its failure on them means nothing. */
        LACKS_A_CALL,
        /** A budget or an interrupt has ended the variants. */
        UNFINISHED
    }
}
