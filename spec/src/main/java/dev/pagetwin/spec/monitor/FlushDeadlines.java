package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import java.util.HashSet;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a thread which overwrites a page table entry flushes the TLB in time
 * ({@link MmuRule#NO_STALE_TRANSLATION}). A user thread must flush before it returns to user space, and a kernel thread
 * before it sleeps.
 */
final class FlushDeadlines {
    private final MmuChecks checks;

    /** The threads that have made a translation stale since they last entered the kernel. Only used for coverage. */
    private final Set<Long> threadsOwingFlush = new HashSet<>();

    /** The threads that have ever returned to user space. All others are taken for kernel threads. */
    private final Set<Long> userThreads = new HashSet<>();

    FlushDeadlines(MmuChecks checks) {
        this.checks = checks;
    }

    void recordFlushOwedBy(long thread) {
        threadsOwingFlush.add(thread);
    }

    void recordReturnOf(long thread) {
        userThreads.add(thread);
        if (threadsOwingFlush.remove(thread)) {
            checks.countReached(MmuRule.NO_STALE_TRANSLATION);
        }
    }

    /** Reports a violation if the flush was due by this return to user space. Returns whether it has reported one. */
    boolean reportIfOverdue(StaleTranslation stale, Returned returned) {
        MmuEvent deadline = missedDeadline(stale, returned);
        if (deadline == null) {
            return false;
        }
        checks.add(stale.overdueBreach(deadline));
        return true;
    }

    private @Nullable MmuEvent missedDeadline(StaleTranslation stale, Returned returned) {
        if (stale.store.thread() == returned.thread()) {
            return returned;
        }
        // A kernel thread never returns, so it is checked when any thread of the address space returns. It has slept
        // if there was a moment since its store at which no thread could run. Otherwise the result is null.
        boolean isOfKernelThread = !userThreads.contains(stale.store.thread());
        boolean isSameAddressSpace = stale.store.entry().asid() == returned.asid();
        return isOfKernelThread && isSameAddressSpace ? stale.firstIdle : null;
    }
}
