package dev.pagetwin.checker.common.result;

/** The last line of a run's output, such as {@code PASS: 3 of 3 bugs found}. */
public record VerdictLine(Verdict verdict, String reason) {
    public String text() {
        return verdict + ": " + reason;
    }
}
