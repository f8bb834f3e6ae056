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
 * Says why a {@link CReproducer}, which sees only what a process can see, may miss its failure. It then reports SKIP
 * instead of a pass.
 */
final class BlindSpots {
    static final String NONE = "";

    private static final String PAGE_TABLES_HIDDEN = "user space cannot see page tables: use pagetwin linux replay";

    /** The start of the kernel's reports of a bad page, which taint the kernel. */
    private static final String BAD_PAGE = "BUG: Bad page";

    private static final Set<String> INVARIANTS_SEEN_BY_READS = Invariants.namesWith(Attribute.SHOWS_AS_WRONG_READ);

    private BlindSpots() {}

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
        // OBSERVATION checks what a process sees, and MONITOR the rules for page tables and TLBs.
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

    /** The reproducer notices a crash only if it taints or stops the kernel. A report that is merely logged may not. */
    private static boolean taintsKernel(Failure crash) {
        boolean isOnlyLogged = crash.kind() == Failure.Kind.REPORT || crash.kind() == Failure.Kind.STACK_DUMP;
        return !isOnlyLogged || crash.subject().startsWith(BAD_PAGE);
    }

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
