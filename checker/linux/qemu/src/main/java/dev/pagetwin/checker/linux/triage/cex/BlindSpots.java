package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.invariant.Invariants;
import java.util.List;
import java.util.Set;

/**
 * Says why a generated C program may miss the failure that it is meant to reproduce. That program, a
 * {@link CReproducer}, runs without pagetwin, and so sees only what a process can see. For example, "a process cannot
 * see what a TLB may hold". A reproducer with such a <i>blind spot</i> reports SKIP instead of a pass.
 */
final class BlindSpots {
    /** The result if there is no blind spot. */
    static final String NONE = "";

    private static final String PAGE_TABLES_HIDDEN = "user space cannot see page tables: use pagetwin linux replay";

    /** The start of the kernel's reports of a bad page, which taint the kernel. */
    private static final String BAD_PAGE = "BUG: Bad page";

    /** The invariants of the Java model whose violation makes a process read a wrong value. */
    private static final Set<String> INVARIANTS_SEEN_BY_READS = Invariants.namesWith(Attribute.SHOWS_AS_WRONG_READ);

    private BlindSpots() {}

    /** Returns why the reproducer may miss a failure that was recorded on a kernel, or {@link #NONE}. */
    static String ofKernelFailure(Finding finding) {
        Failure failure = finding.failure();
        boolean hasWrongValue = failure.mismatch() != null;
        if (!finding.earlier().isEmpty()) {
            return "the failure needs earlier programs, which only pagetwin linux replay runs";
        }
        // pagetwin's leak check reads kernel counters from files. Such a read can itself crash the kernel.
        boolean crashedInCounterRead = failure.counterFile() != null;
        if (crashedInCounterRead) {
            return "the failure needs a read of a counter's file: use pagetwin linux replay";
        }
        // Real hardware loses its memory tags during hibernation, but QEMU keeps them. pagetwin's QEMU plugin clears
        // them, and the reproducer runs without that plugin.
        boolean hibernates = finding.program().calls().stream().anyMatch(call -> call.type() == CallType.HIBERNATE);
        if (hasWrongValue && hibernates) {
            return "a resume keeps all tags unless the plugin clears them: use pagetwin linux replay";
        }
        // The reproducer notices a wrong value, the death of a process, and a program that ends before its last call.
        boolean hasSomethingToCheck =
                hasWrongValue || failure.kind() == Failure.Kind.PROCESS_DIED || Regression.isEarlyEnd(failure);
        // The source is the check that has found the failure. Three of the names need explaining:
        //   OBSERVATION checks what a process sees,
        //   BASE compares a run with a run on the kernel without the patch,
        //   MONITOR checks the rules for changing page tables and flushing TLBs.
        return switch (failure.source()) {
            case OBSERVATION, BASE -> hasSomethingToCheck ? NONE : "the counterexample records no value to check";
            case PAGE_TABLES -> PAGE_TABLES_HIDDEN;
            case INVARIANTS -> "a process cannot see the kernel's counts, flags and PTEs: use pagetwin linux replay";
            case MONITOR -> "a process cannot see what a TLB may hold: use pagetwin linux replay";
            case LEAK -> ofLeak(failure);
            case CRASH ->
                taintsKernel(failure) ? NONE : "this report may not taint the kernel: look for it on the console";
        };
    }

    private static String ofLeak(Failure leak) {
        LeakCounter counter = leak.leakCounter();
        if (counter == null) {
            return "no counter is known for this leak: use pagetwin linux replay";
        }
        // Some leaks make a counter fall. The fall is invisible if the counter's file prints negative values as 0.
        return counter.mayBeClamped() ? "the kernel shows a negative counter as 0: use pagetwin linux replay" : NONE;
    }

    /**
     * Whether a crash is sure to taint the kernel or to stop it, which is how the reproducer notices a crash. Warnings
     * and oopses taint it. A report that is merely logged may not.
     */
    private static boolean taintsKernel(Failure crash) {
        boolean isOnlyLogged = crash.kind() == Failure.Kind.REPORT || crash.kind() == Failure.Kind.STACK_DUMP;
        return !isOnlyLogged || crash.subject().startsWith(BAD_PAGE);
    }

    /**
     * Returns why the reproducer may miss a failure that was found in the Java model of Linux, or {@link #NONE}. The
     * failure is given as the names of the invariants that it violates.
     */
    static String ofInvariants(List<String> violatedInvariants) {
        if (violatedInvariants.stream().anyMatch(INVARIANTS_SEEN_BY_READS::contains)) {
            return NONE;
        }
        if (violatedInvariants.stream().anyMatch(invariant -> invariant.startsWith("Contpte"))) {
            return PAGE_TABLES_HIDDEN;
        }
        return "the failure is in kernel state that user space may not see";
    }
}
