package dev.pagetwin.checker.linux.oracle.wording;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;

public final class RegressionTitles {
    private RegressionTitles() {}

    /** A title such as {@code EINVAL from mremap}. The mismatch's {@code found()} is the patched kernel's value. */
    public static String of(Call call, Violation.Mismatch mismatch) {
        if (Compatibility.isShortRead(call, mismatch)) {
            return "short read of pagemap";
        }
        if (Compatibility.newlyAcceptsTaggedAddress(call, mismatch)) {
            return "dropped refusal of a tagged address in " + call.type().text();
        }
        return switch (mismatch.kind()) {
            case WRONG_RESULT, WRONG_VMLCK ->
                Errno.text(mismatch.found()) + " from " + call.type().text();
            case WRONG_DATA, LOST_DATA -> "other data";
            case WRONG_TAGS, LOST_TAGS -> "other tags";
            case WRONG_FAULT -> titleOfWrongFault(Fault.values()[(int) mismatch.found()]);
        };
    }

    private static String titleOfWrongFault(Fault onPatchedKernel) {
        return switch (onPatchedKernel) {
            case SIGBUS -> "spurious SIGBUS";
            case SIGSEGV, TAG_CHECK -> "spurious SIGSEGV";
            case ERROR -> "failed access";
            // Only the base has faulted, which counts only if a memory failure has hit the page.
            case NONE -> "read of a poisoned page";
        };
    }
}
