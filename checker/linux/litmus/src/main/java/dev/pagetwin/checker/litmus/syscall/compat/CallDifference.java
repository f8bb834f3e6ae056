package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;

/**
 * How one call differs from the base. {@code mismatch} has the patched value as {@code found}, and the base's as
 * {@code allowed}.
 */
record CallDifference(Call call, Mismatch mismatch) {
    long onPatched() {
        return mismatch.found();
    }

    long onBase() {
        return mismatch.allowed().get(0);
    }

    boolean isInResult() {
        return mismatch.kind() == Kind.WRONG_RESULT;
    }

    boolean isInFault() {
        return mismatch.kind() == Kind.WRONG_FAULT;
    }

    boolean isNewError() {
        return onBase() >= 0 && onPatched() < 0;
    }

    boolean isShortRead() {
        return Compatibility.readsPagemap(call) && onPatched() >= 0 && onPatched() < onBase();
    }

    boolean newlyAcceptsTaggedAddress() {
        if (!call.tagsAddress()) {
            return false;
        }
        return switch (mismatch.kind()) {
            case WRONG_RESULT -> onBase() < 0 && onPatched() >= 0;
            // The faults differ and the patched kernel has none, so the base has faulted.
            case WRONG_FAULT -> onPatched() == Fault.NONE.ordinal();
            default -> false;
        };
    }

    /** Whether two results differ only in how many pages the kernel has chosen to move or to keep. */
    boolean isOnlyInPageCount() {
        boolean failsOnPatchedKernel = onPatched() < 0;
        if (failsOnPatchedKernel) {
            return false;
        }
        if (call.type() == CallType.MIGRATE) {
            // Migration may leave any page where it is, and move_pages() returns the number of such pages.
            return true;
        }
        // The count of INSPECT is the kernel's choice, but a read of pagemap must not be shorter than on the base.
        boolean succeedsOnBase = onBase() >= 0;
        return call.type() == CallType.INSPECT && succeedsOnBase && !isShortRead();
    }

    /** A regression in a result or a fault means that the base has succeeded, unless it concerns a tagged address. */
    String describeRegression() {
        if (newlyAcceptsTaggedAddress()) {
            String error = isInResult() ? " with " + Errno.text(onBase()) : "";
            return "accepts a tagged address, which the base refuses" + error;
        }
        if (isShortRead()) {
            return "read " + onPatched() + " entries, and " + onBase() + " on the base";
        }
        String page = "page " + (call.firstPage() + mismatch.page());
        return switch (mismatch.kind()) {
            case WRONG_RESULT -> "returned " + Errno.text(onPatched()) + ", and succeeds on the base";
            case WRONG_FAULT -> page + ": got " + Violation.text(mismatch.foundFault()) + ", and no fault on the base";
            default ->
                page + ", granule " + mismatch.granule() + ": read " + onPatched() + ", and " + onBase()
                        + " on the base";
        };
    }
}
