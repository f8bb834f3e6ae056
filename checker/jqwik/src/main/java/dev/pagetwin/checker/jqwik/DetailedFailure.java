package dev.pagetwin.checker.jqwik;

import java.util.List;

/**
 * Carries the long details of a failure, as the cause of the test's error. Build tools repeat an error's message in
 * their summaries, but print its cause only once.
 */
final class DetailedFailure extends Exception {
    private static final long serialVersionUID = 1;

    private DetailedFailure(List<String> lines) {
        super(String.join(System.lineSeparator(), lines), null, false, /* writableStackTrace= */ false);
    }

    static AssertionError error(List<String> message, List<String> details) {
        AssertionError error = new AssertionError(
                String.join(System.lineSeparator(), message), details.isEmpty() ? null : new DetailedFailure(details));
        // The stack trace would point here, not at the bug.
        error.setStackTrace(new StackTraceElement[0]);
        return error;
    }

    @Override
    public String toString() {
        return "the following" + System.lineSeparator() + getMessage();
    }
}
