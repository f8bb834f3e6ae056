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
 * Says how a patched kernel may differ from the unpatched kernel, the <em>base</em>, after {@code MADV_HWPOISON}
 * ({@code memory_failure}).
 *
 * <p>A poisoned page survives only if it has a clean copy in swap or in its file. Whether such a copy exists is the
 * kernel's choice, so either kernel may lose a page that the other keeps. But a kernel must report the loss, and must
 * not let a process read the poisoned frame.
 *
 * <p>{@code MADV_HWPOISON} only simulates a hardware error, and leaves the bytes intact. So the test program checks the
 * frame's flags after a load. If the frame is poisoned, the program reports the special value {@link Content#TORN} in
 * place of the data.
 */
final class MemoryFailure {
    /** The errors with which a system call reports a lost page. */
    private static final Set<String> LOSS_ERRORS = Set.of("EHWPOISON", "EFAULT", "EIO");

    private MemoryFailure() {}

    /**
     * Whether the patched kernel differs only by reporting that a poisoned page is lost.
     *
     * @param call the last call of the program, in which the kernels differ
     */
    static boolean isReportedLoss(Program program, Call call, Mismatch difference) {
        Range pages = new Range(call.mm(), call.firstPage(), call.len());
        return switch (difference.kind()) {
            case WRONG_FAULT ->
                reportsLoss(difference.foundFault()) && isPoisoned(program, pages.page(difference.page()));
            case WRONG_RESULT -> LOSS_ERRORS.contains(Errno.text(difference.found())) && isPoisoned(program, pages);
            default -> false;
        };
    }

    /** Whether an {@code MADV_HWPOISON} of the program may have hit one of these pages. */
    static boolean isPoisoned(Program program, Range pages) {
        return AffectedPages.mayHaveAffected(program, pages, call -> call.type() == CallType.HWPOISON);
    }

    /**
     * Finds the first access that reads a poisoned frame on the patched kernel, while the base reports the page as
     * lost. That is a regression even if the two runs have differed earlier, for example because {@code MADV_HWPOISON}
     * itself has failed on the patched kernel.
     *
     * @param calls how many calls to compare
     * @return the violation, or null if there is no such access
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

    /** Whether the access has succeeded, and has read a poisoned frame. */
    private static boolean isCorrupt(Access access, Call call) {
        return access.fault() == Fault.NONE
                && access.content().get(Content.Field.DATA, call.get(Arg.GRANULE)) == Content.TORN;
    }
}
