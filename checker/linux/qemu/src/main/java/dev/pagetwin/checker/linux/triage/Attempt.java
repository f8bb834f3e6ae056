package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;

/** One entry in the log of a failure's triage: what was tried, and with what result. */
public sealed interface Attempt {
    /** The programs ran again on a freshly booted kernel. */
    record Repeat(boolean failsAgain) implements Attempt {}

    /** Each number is the total of the calls in all programs. */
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

    /** {@code variants} is 0 if the programs ran unchanged. */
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

    /** The ways to look for a failure on the base. */
    enum Question {
        SAME_PROGRAM,
        SHRUNK_PROGRAM,
        /** Does it fail in the full leak check, which repeats the programs more often? */
        MORE_REPETITIONS,
        OTHER_FAILURE,
        /** Does it leak as much from another slab cache? */
        OTHER_SLAB_CACHE,
        /**
         * Does it fail if a racing thread starts at another moment, or another allocation is made to fail (fail-nth)?
         */
        OTHER_TIMING,
        /** Does it fail if the programs start later, and get other page frames? */
        OTHER_FRAMES,
        /** Does it fail with other settings for swap and reclaim? */
        OTHER_SETTINGS,
        /** Does it fail in the calls after the call at which the patched kernel has failed? */
        LATER_CALLS,
        NEARBY_PROGRAMS,
        /** Does it fail on those nearby programs if their timing is shifted slightly? */
        NEARBY_TIMING
    }

    enum Answer {
        FAILS,
        NOT_SHOWN,
        /** The base does not support a call of the programs, so its failure on them means nothing. */
        LACKS_A_CALL,
        /** Not all variants have run, because the budget for runs was spent or triage was interrupted. */
        UNFINISHED
    }
}
