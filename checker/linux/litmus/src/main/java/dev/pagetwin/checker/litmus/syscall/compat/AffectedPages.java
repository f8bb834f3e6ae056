package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.BitSet;
import java.util.function.Predicate;

/**
 * Estimates from a program's text which pages its calls may have affected, and may include too many. That also works
 * for a program whose VMAs the specification cannot predict.
 */
final class AffectedPages {
    private AffectedPages() {}

    static boolean mayBeRegistered(Program program, Range pages) {
        return mayHaveAffected(program, pages, call -> call.type() == CallType.UFFD_REGISTER);
    }

    /** A call in any process counts, also if its pages later moved here, or their VMA grew to here. */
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
