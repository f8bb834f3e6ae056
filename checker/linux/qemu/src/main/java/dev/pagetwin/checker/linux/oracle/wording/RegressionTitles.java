package dev.pagetwin.checker.linux.oracle.wording;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;

/** Names a regression: a call that does worse on the patched kernel than on the kernel without the patch. */
public final class RegressionTitles {
    private RegressionTitles() {}

    /**
     * Returns the title, such as {@code EINVAL from mremap}.
     *
     * @param mismatch how the call differs on the two kernels. Its {@code found()} value is the patched kernel's
     */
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
            // Only the unpatched kernel has faulted. That counts only if a memory failure has hit the page.
            case NONE -> "read of a poisoned page";
        };
    }
}
