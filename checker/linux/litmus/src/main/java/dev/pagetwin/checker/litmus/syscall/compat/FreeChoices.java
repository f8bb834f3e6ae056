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
 * Whether one of two free choices explains an access that differs from the base. A kernel may discard a page after
 * {@code MADV_FREE}, or in a droppable mapping. And it may populate a page with zeros or not, which decides whether an
 * access raises a userfault.
 */
final class FreeChoices {
    private FreeChoices() {}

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

    private static boolean explainsNewFault(
            Program program, Range page, Observation.Access onBase, Fault fault, boolean mayBeDiscarded) {
        // The kernel may have been free to leave the page unmapped, as it is for any page with minor faults.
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
