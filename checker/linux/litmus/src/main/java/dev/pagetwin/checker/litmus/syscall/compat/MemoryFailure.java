package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Access;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * How kernels may differ after {@code MADV_HWPOISON} ({@code memory_failure}). A page survives only if it has a clean
 * copy, which is the kernel's choice. But a kernel must report a loss, and not let a process read the frame. The bytes
 * stay intact, so the test program checks the frame's flags, and reports {@link Content#TORN} for a poisoned one.
 */
final class MemoryFailure {
    /** The errors with which a system call reports a lost page. */
    private static final Set<String> LOSS_ERRORS = Set.of("EHWPOISON", "EFAULT", "EIO");

    private MemoryFailure() {}

    /** {@code program} must end with {@code call}. */
    static boolean isReportedLoss(Program program, Call call, Mismatch difference) {
        Range pages = new Range(call.mm(), call.firstPage(), call.len());
        return switch (difference.kind()) {
            case WRONG_FAULT ->
                reportsLoss(difference.foundFault()) && isPoisoned(program, pages.page(difference.page()));
            case WRONG_RESULT -> LOSS_ERRORS.contains(Errno.text(difference.found())) && isPoisoned(program, pages);
            default -> false;
        };
    }

    static boolean isPoisoned(Program program, Range pages) {
        return AffectedPages.mayHaveAffected(program, pages, call -> call.type() == CallType.HWPOISON);
    }

    /**
     * Finds a read of a poisoned frame that the base reports as lost: a regression even after an earlier difference.
     */
    static @Nullable Violation silentRead(
            Program program, List<Observation> base, List<Observation> patched, int calls) {
        for (int i = 0; i < calls; i++) {
            Call call = program.calls().get(i);
            List<Access> basePages = base.get(i).pages();
            List<Access> patchedPages = patched.get(i).pages();
            for (int page = 0; page < Math.min(basePages.size(), patchedPages.size()); page++) {
                Fault onBase = basePages.get(page).fault();
                if (reportsLoss(onBase)
                        && isCorrupt(patchedPages.get(page), call)
                        && isPoisoned(program.firstCalls(i), call.range().page(page))) {
                    Mismatch fault = new Mismatch(
                            Kind.WRONG_FAULT,
                            page,
                            /* granule= */ 0,
                            /* found= */ Fault.NONE.ordinal(),
                            /* allowed= */ List.of((long) onBase.ordinal()));
                    String message = "page " + (call.va() + page) + ": read a poisoned frame, and got "
                            + Violation.text(onBase) + " on the base";
                    return new Violation(fault, message).inCall(i);
                }
            }
        }
        return null;
    }

    private static boolean reportsLoss(Fault fault) {
        return fault == Fault.SIGBUS || fault == Fault.ERROR;
    }

    private static boolean isCorrupt(Access access, Call call) {
        return access.fault() == Fault.NONE
                && access.content().get(Content.Field.DATA, call.get(Arg.GRANULE)) == Content.TORN;
    }
}
