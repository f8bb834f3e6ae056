package dev.pagetwin.impl.arch.contpte;

/** An accessor that ages PTEs has given the wrong answer to whether they were young. */
public final class WrongYoungBit extends RuntimeException {
    private static final long serialVersionUID = 1;

    WrongYoungBit(boolean answer) {
        // The accessor has returned, so the stack would not show it.
        super(
                answer
                        ? "aging reports a young PTE, but all were old"
                        : "aging reports no young PTE, but one was young",
                null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
    }
}
