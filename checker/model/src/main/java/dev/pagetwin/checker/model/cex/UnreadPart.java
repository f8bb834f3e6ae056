package dev.pagetwin.checker.model.cex;

/**
 * A part of a mail that was not searched for counterexamples.
 *
 * @param name the file and the place in it, such as {@code a.mbox: mail 2, part 1}
 * @param isRefused whether it may hide a test. Otherwise it is only skipped
 */
public record UnreadPart(String name, String reason, boolean isRefused) {
    public String message() {
        return name + ": " + reason;
    }
}
