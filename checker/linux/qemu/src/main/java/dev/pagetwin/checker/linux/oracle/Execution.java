package dev.pagetwin.checker.linux.oracle;

import java.util.List;

/**
 * One run of a user's program, with every oracle that needs no knowledge of its calls.
 *
 * @param output the program's stdout and stderr, one character for each byte
 * @param log what the kernel printed, apart from a crash
 * @param waitStatus as from wait(2); negative if the program has not ended
 * @param rulesForReview the broken rules that only ask for review
 */
public record Execution(
        String output,
        String log,
        long waitStatus,
        List<Failure> failures,
        String exceededLimit,
        String descriptionOfChecks,
        List<String> rulesForReview) {

    public boolean hasEnded() {
        return waitStatus >= 0;
    }
}
