package dev.pagetwin.checker.linux.oracle;

import java.util.List;

/**
 * One run of a user's program, with every oracle that needs no knowledge of its calls.
 *
 * @param output its stdout and stderr, one character for each byte
 * @param log what the kernel printed, apart from a crash
 * @param waitStatus negative if it has not ended
 * @param failures what the kernel did wrong: a crash, a broken rule or invariant, or leaks
 * @param unfinished which budget it has used up; else empty
 * @param checked what was checked, for the report
 */
public record Execution(
        String output, String log, long waitStatus, List<Failure> failures, String unfinished, String checked) {}
