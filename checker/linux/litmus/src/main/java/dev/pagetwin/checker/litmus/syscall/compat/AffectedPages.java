package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.BitSet;
import java.util.function.Predicate;

/**
 * Estimates, from the text of a program alone, which pages some of its calls may have affected. The exceptions
 * of {@link Compatibility} use it, since they also apply to programs whose VMAs the specification cannot
 * predict. The estimate may include too many pages.
 */
final class AffectedPages {
    private AffectedPages() {}

    /** Whether these pages may be registered with a userfaultfd. */
    static boolean mayBeRegistered(Program program, Range pages) {
        return mayHaveAffected(program, pages, call -> call.type() == CallType.UFFD_REGISTER);
    }

    /**
     * Whether the program makes a call that matches {@code wanted} and may affect these pages. The call can be in any
     * process. The call also counts if it was made on other pages that later moved to this place, or whose VMA grew to
     * it.
     */
    static boolean mayHaveAffected(Program program, Range pages, Predicate<Call> wanted) {
        BitSet affected = new BitSet();
        for (Call call : program.calls()) {
            if (wanted.test(call)) {
                // A VMA that grows down may reach any lower page, and a WIDE mapping goes on for 4 GiB beyond the
                // call's range.
                int start = program.uses(Arg.GROWSDOWN) ? 0 : call.va();
                int end = call.has(Arg.WIDE) ? Arg.PAGES.max() : call.range().end();
                affected.set(start, end);
            } else if (call.type().takes(Arg.TO)
                    && !affected.get(call.va(), call.range().end()).isEmpty()) {
                // A call such as mremap carries affected pages to its destination.
                affected.set(call.get(Arg.TO), call.destination().end());
            }
        }
        return !affected.get(pages.va(), pages.end()).isEmpty();
    }
}
