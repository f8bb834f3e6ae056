package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Access;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Runs the specification as a kernel: it guesses an observation, and repairs it until the oracle accepts it. */
final class CorrectAnswers {
    /** A page is not discarded if it need not be. The rest only makes the choice the same in every run. */
    private static final Comparator<Content> PREFERENCE =
            Comparator.<Content, Boolean>comparing(Content.ZERO::equals).thenComparing(Content::hashCode);

    private SyscallOracle oracle;

    CorrectAnswers(Call setup) {
        oracle = SyscallOracle.initial(setup);
    }

    /** Makes a call. Those of a race run in sequence, which is one of the orders that are allowed. */
    Observation next(Call call) {
        Memory memory = oracle.memory();
        boolean judged = !memory.isUnchecked() && memory.defines(call);
        List<Access> pages = new ArrayList<>();
        for (int i = 0; call.type().isMemoryAccess() && i < call.len(); i++) {
            pages.add(new Access(Fault.NONE, judged ? content(memory, call, i) : Content.ZERO));
        }
        // The calls of userfaultfd return the pages that they have filled.
        boolean returnsPages =
                call.type().mayReturnError() && !call.type().isInvisibleToProcess() || Compatibility.readsPagemap(call);
        Observation seen = new Observation(returnsPages ? call.len() : 0, pages);
        // A page may need another fault and another value.
        for (int repairs = 2 * call.len() + 1; judged; repairs--) {
            try {
                oracle = oracle.after(new Step(call), List.of(seen));
                break;
            } catch (Violation violation) {
                if (repairs == 0) {
                    throw new AssertionError("the specification allows no answer to " + call, violation);
                }
                seen = repaired(seen, violation.mismatch());
            }
        }
        return seen;
    }

    /** Guesses a page's content. A wrong guess at the file's content is repaired later. */
    private static Content content(Memory memory, Call call, int page) {
        if (!call.type().takes(Arg.VA)) {
            return Content.ZERO;
        }
        Content content = Collections.min(memory.possibleContents(call.mm(), call.va() + page), PREFERENCE);
        return memory.vma(call.mm(), call.va() + page).has(Vma.Flag.MTE)
                        || call.type().isByKvmGuest()
                ? content
                : content.with(Field.TAG, 0, Content.GRANULES, _ -> 0);
    }

    private static Observation repaired(Observation seen, Violation.Mismatch wrong) {
        int right = wrong.allowed().get(0).intValue();
        if (wrong.kind() == Violation.Kind.WRONG_RESULT || wrong.kind() == Violation.Kind.WRONG_VMLCK) {
            return new Observation(right, seen.pages());
        }
        List<Access> pages = new ArrayList<>(seen.pages());
        Access old = pages.get(wrong.page());
        Field field = wrong.kind().name().endsWith("TAGS") ? Field.TAG : Field.DATA;
        pages.set(
                wrong.page(),
                wrong.kind() == Violation.Kind.WRONG_FAULT
                        ? new Access(Fault.values()[right], old.content())
                        : new Access(old.fault(), old.content().with(field, wrong.granule(), 1, _ -> right)));
        return new Observation(seen.result(), pages);
    }
}
