package dev.pagetwin.checker.common.result;

public final class ExitCode {
    public static final int PASS = 0;
    public static final int FAIL = 1;
    public static final int BAD_INPUT = 2;
    public static final int INCONCLUSIVE = 3;
    public static final int INTERNAL = 70;

    /** Tells {@code git bisect run} that a commit cannot be tested. */
    public static final int BISECT_SKIP = 125;

    /** Stops {@code git bisect run}. */
    public static final int BISECT_ABORT = 128;

    private ExitCode() {}

    /** Translates an exit code for {@code git bisect run}, which would otherwise mistake an error for a bad commit. */
    public static int forBisect(int code) {
        return switch (code) {
            case BAD_INPUT, INTERNAL -> BISECT_ABORT;
            case INCONCLUSIVE -> BISECT_SKIP;
            default -> code;
        };
    }
}
