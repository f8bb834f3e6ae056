package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.SelectedPage;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Chooses the system calls that the live page suggests for the selected memory page, for {@link WholeCalls}. A
 * <em>form</em> of a call is that call with one usual set of arguments, such as {@code mmap mte=yes}.
 */
final class OfferedCalls {
    /**
     * The calls that the live page does not suggest. In the model, each either has no effect of its own or duplicates
     * another call.
     */
    private static final Set<CallType> NOT_OFFERED = EnumSet.of(
            CallType.OBSERVE,
            CallType.SLEEP,
            CallType.THP,
            CallType.VMLCK,
            CallType.NOHUGEPAGE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.FILE_SPLICE,
            CallType.PROCESS_MADVISE,
            CallType.DONTNEED_LOCKED);

    private OfferedCalls() {}

    /**
     * Returns the suggested calls of one type for a process. Each form is offered for the selected memory page, and
     * again for its whole folio. Forms that the model cannot run are left out.
     */
    static List<WholeCall> of(CallType type, MmId mm, SelectedPage near) {
        if (NOT_OFFERED.contains(type) || !isModelled(Call.of(type))) {
            return List.of();
        }
        List<Call> onPage = formsOf(type).stream()
                .map(form -> onSelectedPage(form, mm, near))
                .filter(OfferedCalls::isModelled)
                .toList();
        List<Call> calls = new ArrayList<>(onPage);
        if (type.takes(Arg.LEN)) {
            for (Call call : onPage) {
                calls.add(call.with(Arg.VA, near.folioStart().index()).with(Arg.LEN, near.folioPages()));
            }
        }
        return calls.stream().distinct().map(WholeCall::new).toList();
    }

    private static boolean isModelled(Call call) {
        return CallPlans.unsupportedPartOf(call) == null;
    }

    /** The forms of a call. The live page displays the first form, so the dull forms come last. */
    private static List<Call> formsOf(CallType type) {
        List<Call> forms = new ArrayList<>(AnyCalls.formsOf(type));
        forms.sort(Comparator.comparing(form -> isDull(type, form)));
        if (type == CallType.MMAP) {
            // The usual forms have no shared mapping.
            forms.add(forms.get(0).with(Arg.MAP, "shared"));
        }
        return forms;
    }

    /** Whether a form shows little: an mmap without tags, or another call with only default arguments. */
    private static boolean isDull(CallType type, Call form) {
        return type == CallType.MMAP ? !form.has(Arg.MTE) : form.equals(Call.of(type));
    }

    private static Call onSelectedPage(Call form, MmId mm, SelectedPage near) {
        int unmappedAddress = near.unmappedAddress().index();
        return form.with(Arg.MM, mm.index())
                .with(Arg.VA, near.va().index())
                .with(Arg.CHILD, near.nextChild().index())
                .with(Arg.TO, unmappedAddress)
                .with(Arg.TAG, 1)
                .with(Arg.DATA, 1);
    }
}
