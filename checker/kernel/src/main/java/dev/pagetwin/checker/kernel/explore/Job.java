package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.spec.syscall.Call;
import java.util.List;

/**
 * Calls to make in one state, each by itself. Its {@link Expansion} is a function of the job and the kernels.
 *
 * @param aimed whether a call that does not run the patch gets no more work
 */
public record Job(State from, List<Call> calls, Checks checks, boolean aimed) {
    /** What follows a call. Each includes those before it. */
    public enum Checks {
        /** The states of the pages are read. */
        OBSERVE,
        /** The pages make a trip to swap and back. */
        JUDGE,
        /** The base, if there is one, does the same. VMAs and counters are read, and all is compared. */
        COMPARE
    }
}
