package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.model.script.page.PageSummary;
import java.util.List;

/** A kernel that shows the state of its pages. */
public interface PageSource {
    /**
     * The specification must define each of the calls.
     *
     * @return the compared pages of process A by address, and then those of each child
     * @throws KernelFailure if the calls fail a check
     * @throws Unsupported if the kernel's state cannot be read
     */
    List<PageSummary> pagesAfter(KernelWorkload workload, List<Call> calls);

    /** The kernel has failed one of pagetwin's checks. The message is the failure's title. */
    final class KernelFailure extends RuntimeException {
        private static final long serialVersionUID = 1;

        KernelFailure(String title) {
            super(title);
        }
    }
}
