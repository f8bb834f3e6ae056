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
 * Says why a {@link CReproducer} may miss a failure, such as "a process cannot see what a TLB may hold". A reproducer
 * with such a blind spot reports SKIP instead of a pass.
 */
final class BlindSpots {
    /** The result for a failure that the reproducer can see. */
    static final String NONE = "";

    private static final String PAGE_TABLES_HIDDEN = "user space cannot see page tables: use pagetwin linux replay";

    /**
     * A console report that starts with this text taints the kernel, as warnings and oopses do. Other reports may not.
     */
    private static final String BAD_PAGE = "BUG: Bad page";

    /** The invariants whose violation a process can see, as a wrong value that it reads. */
    private static final Set<String> INVARIANTS_SEEN_BY_READS = Invariants.namesWith(Attribute.SHOWS_AS_WRONG_READ);

    private BlindSpots() {}

    /** Returns why the reproducer may miss a failure that was recorded on a kernel, or {@link #NONE}. */
    static String ofKernelFailure(Finding finding, int pageSize) {
        Failure failure = finding.failure();
        boolean hasValue = failure.mismatch() != null;
        if (!finding.earlier().isEmpty()) {
            return "the failure needs earlier programs, which only pagetwin linux replay runs";
        }
        boolean crashedInCounterRead = failure.counterFile() != null;
        if (crashedInCounterRead) {
            return "the failure needs a read of a counter's file: use pagetwin linux replay";
        }
        // Real hardware loses its memory tags during hibernation, but QEMU keeps them. pagetwin's QEMU plugin clears
        // them, and the reproducer runs without that plugin.
        if (hasValue && finding.program().calls().stream().anyMatch(call -> call.type() == CallType.HIBERNATE)) {
            return "a resume keeps all tags unless the plugin clears them: use pagetwin linux replay";
        }
        boolean hasSomethingToCheck =
                hasValue || failure.kind() == Failure.Kind.PROCESS_DIED || Regression.isEarlyEnd(failure);
        // The source is the check that has found the failure. OBSERVATION checks what a process sees. BASE compares a
        // run with the kernel without the patch. MONITOR checks the rules for page tables and TLBs.
        return switch (failure.source()) {
            case OBSERVATION, BASE -> hasSomethingToCheck ? NONE : "the counterexample records no value to check";
            case PAGE_TABLES -> PAGE_TABLES_HIDDEN;
            case INVARIANTS -> "a process cannot see the kernel's counts, flags and PTEs: use pagetwin linux replay";
            case MONITOR -> "a process cannot see what a TLB may hold: use pagetwin linux replay";
            case LEAK -> ofLeak(failure, pageSize);
            case CRASH ->
                taintsKernel(failure) ? NONE : "this report may not taint the kernel: look for it on the console";
        };
    }

    private static String ofLeak(Failure leak, int pageSize) {
        LeakCounter counter = LeakCounter.named(leak.subject(), pageSize).orElse(null);
        if (counter == null) {
            return "no counter is known for this leak: use pagetwin linux replay";
        }
        return counter.mayBeClamped() ? "the kernel shows a negative counter as 0: use pagetwin linux replay" : NONE;
    }

    /** Whether a crash is sure to taint the kernel or to stop it, which is how the reproducer notices a crash. */
    private static boolean taintsKernel(Failure crash) {
        boolean isOnlyLogged = crash.kind() == Failure.Kind.REPORT || crash.kind() == Failure.Kind.STACK_DUMP;
        return !isOnlyLogged || crash.subject().startsWith(BAD_PAGE);
    }

    /** Returns why the reproducer may miss a violation of the model's invariants with these names, or {@link #NONE}. */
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
