package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;

/**
 * One entry in the log of a failure's triage, which reports print. Triage decides whether a patch is to blame for a
 * failure. An entry says what was tried, and with what result.
 *
 * <p>A failure is caused by one or more test programs, each a list of calls (system calls and memory accesses). The
 * <i>base</i> is the kernel without the patch.
 */
public sealed interface Attempt {
    /** The programs ran again on a freshly booted kernel. */
    record Repeat(boolean failsAgain) implements Attempt {}

    /** The programs were shrunk. Each number is the total of the calls in all programs. */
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
     * Triage has tried to get the failure on the base.
     *
     * @param variants how many modified copies of the programs ran; 0 if the programs ran unchanged
     */
    record OnBase(Question question, int variants, Answer answer) implements Attempt {
        /**
         * Makes an entry from the result of running variants. The decision's cause is BASE if one of them has failed
         * there.
         */
        static OnBase of(Question question, Noise.Decision<?> decision) {
            Answer answer = switch (decision.cause()) {
                case BASE -> Answer.FAILS;
                case PATCH, CHANCE -> Answer.NOT_SHOWN;
                case UNKNOWN -> Answer.UNFINISHED;
            };
            return new OnBase(question, decision.answered(), answer);
        }
    }

    /**
     * The ways to look for a failure on the base. {@link Judge} tries the first two, and {@link BaseInquiry} the
     * others. {@link Regressions} tries only {@code OTHER_FRAMES}.
     */
    enum Question {
        /** Does the base fail on the unchanged programs? */
        SAME_PROGRAM,
        /** Does it fail on the shrunk programs? */
        SHRUNK_PROGRAM,
        /** Does it fail in the full leak check, which repeats the programs more often? */
        MORE_REPETITIONS,
        /** Does it fail on the programs in any other way? */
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
        /**
         * Does it fail on {@link NearbyPrograms}, which have one call added, dropped, moved or given half of its range?
         */
        NEARBY_PROGRAMS,
        /** Does it fail on those nearby programs if their timing is shifted slightly? */
        NEARBY_TIMING
    }

    /** The result of looking for a failure on the base. */
    enum Answer {
        FAILS,
        /** The base has not shown the failure. */
        NOT_SHOWN,
        /** The base does not support a call of the programs, so its failure on them means nothing. */
        LACKS_A_CALL,
        /** Not all variants have run, because the budget for runs was spent or triage was interrupted. */
        UNFINISHED
    }
}
