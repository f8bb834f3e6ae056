package dev.pagetwin.spec.syscall;

import java.util.List;
import java.util.stream.Stream;

/** What limits a call in races, under SIGKILL and in unchecked programs. */
enum CallFlag {
    // How Linux runs the call: see Step.
    /** Its result tells which pages were empty. */
    FILLS,
    /** The kernel copies the granule with several instructions, so another access can tear it. */
    TEARS,
    /** A pipe, a dma-buf or a bio holds the page itself, and uses it after another call may have replaced it. */
    HOLDS_PAGE,
    /** The access goes through the process's KVM guest, which has one vCPU. */
    BY_GUEST,

    // What the executor can run: see Limits.
    /** Even an unchecked program makes it only where it is defined. */
    ALWAYS_CHECKED,
    /** No other process can notice how far it got. That also holds for every invisible call. */
    KILLABLE,
    /** Killed, it would leave a helper process or a setting behind, or lose its result. */
    UNKILLABLE,
    NO_RACE,
    /** It changes a global setting, so it cannot race with itself. */
    NOT_REENTRANT,
    USES_RING,
    USES_PIPE,
    USES_KSMD,
    USES_WATERMARKS,
    GROWS_FILE,
    NEEDS_FILE_SIZE;

    /** Two calls that have one of these in common cannot race. */
    static final List<CallFlag> EXCLUSIVE =
            List.of(BY_GUEST, USES_RING, USES_PIPE, USES_KSMD, USES_WATERMARKS, GROWS_FILE, NEEDS_FILE_SIZE);

    /** Those of a call that is made only where it is defined, and that nothing interrupts. */
    static CallFlag[] alone(CallFlag... more) {
        return Stream.concat(Stream.of(ALWAYS_CHECKED, UNKILLABLE, NO_RACE), Stream.of(more))
                .toArray(CallFlag[]::new);
    }
}
