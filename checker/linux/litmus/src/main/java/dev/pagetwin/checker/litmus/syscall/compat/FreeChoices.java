package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;

/**
 * Decides whether a free choice of the kernel explains why a memory access, which has succeeded on the unpatched kernel
 * (the <em>base</em>), has faulted or read something else on the patched kernel. There are two such choices:
 *
 * <ul>
 *   <li>A kernel may discard a page after {@code MADV_FREE}, or in a droppable mapping.
 *   <li>A kernel may populate a page with zeros, or leave it unmapped. If the page is registered with userfaultfd, that
 *       decides whether an access raises a userfault.
 * </ul>
 *
 * <p>A test program sees a userfault as SIGBUS, unless it has the setting {@code handler=}. That setting starts a
 * thread, the <em>handler</em>, which resolves userfaults.
 */
final class FreeChoices {
    private FreeChoices() {}

    /**
     * Whether one of the two choices explains the difference.
     *
     * @param program ends with the call in which the kernels differ
     * @param onBase what that call has seen on the base, in the page in which they differ
     */
    static boolean explain(CallDifference difference, Program program, Observation.Access onBase) {
        Call last = difference.call();
        // A call without an address has no page to look at.
        if (!last.type().takes(Arg.VA)) {
            return false;
        }
        Range page = last.range().page(difference.mismatch().page());
        boolean mayBeDiscarded = AffectedPages.mayHaveAffected(
                program, page, call -> call.type() == CallType.FREE || call.is(Arg.MAP, "droppable"));
        if (difference.isInFault()) {
            return explainsNewFault(program, page, onBase, difference.mismatch().foundFault(), mayBeDiscarded);
        }
        return explainsOtherContent(program, difference, mayBeDiscarded);
    }

    /** Whether a free choice explains that the patched kernel has faulted on a page that the base could access. */
    private static boolean explainsNewFault(
            Program program, Range page, Observation.Access onBase, Fault fault, boolean mayBeDiscarded) {
        // A userfault is acceptable if the kernel was free to leave the page unmapped. In a range that is registered
        // for minor faults, the kernel may leave any page of the file unmapped.
        boolean mayBeUnmapped = mayBeDiscarded
                || onBase.content().equals(Content.ZERO)
                || AffectedPages.mayHaveAffected(program, page, call -> call.is(Arg.MODE, "minor"));
        boolean mayBeUserfault = mayBeUnmapped && AffectedPages.mayBeRegistered(program, page);
        return switch (fault) {
            case SIGBUS -> mayBeUserfault && !program.setup().has(Arg.HANDLER);
            // If the kernel makes the access for the process, a userfault becomes an error.
            case ERROR -> mayBeUserfault;
            // A discarded page has lost its tags.
            case TAG_CHECK -> mayBeDiscarded;
            case NONE, SIGSEGV -> false;
        };
    }

    /** Whether a free choice explains that the two kernels have read different data or tags. */
    private static boolean explainsOtherContent(Program program, CallDifference difference, boolean mayBeDiscarded) {
        List<Long> valuesRead = List.of(difference.onPatched(), difference.onBase());
        // The handler fills a missing page with the byte Content.COPIED.
        boolean readsHandlersData = program.setup().has(Arg.HANDLER) && valuesRead.contains((long) Content.COPIED);
        boolean readsZero = valuesRead.contains(0L);
        if (mayBeDiscarded) {
            // One kernel has discarded the page, and reads zero or the handler's byte. The other may read anything.
            return readsHandlersData || readsZero;
        }
        // One kernel has populated a page of zeros, and the other has left it to the handler.
        return readsHandlersData && readsZero;
    }
}
