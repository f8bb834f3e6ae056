package dev.pagetwin.checker.common.result;

/**
 * The last line of a run's output, such as {@code PASS: 3 of 3 bugs found}.
 *
 * @param reason the words after the verdict
 */
public record VerdictLine(Verdict verdict, String reason) {
    /** The line as it is printed. */
    public String text() {
        return verdict + ": " + reason;
    }
}
