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
 * Chooses the system calls for a menu in pagetwin's browser view of the model. The user selects a page of memory there,
 * and the menu offers calls that act on that page.
 *
 * <p>A <em>form</em> of a call is that call with one typical set of arguments, such as {@code mmap mte=yes}.
 */
final class OfferedCalls {
    /**
     * The calls that the menu leaves out. In the model, each either has no effect of its own or duplicates another
     * call.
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
     * Returns the menu's calls of one type for the process {@code mm}. Each form is offered for the selected page. A
     * form that takes a length is also offered for the aligned range of the largest folio size around that page. Forms
     * that the model cannot run are left out.
     */
    static List<WholeCall> of(CallType type, MmId mm, SelectedPage selected) {
        if (NOT_OFFERED.contains(type) || !isModelled(Call.of(type))) {
            return List.of();
        }
        List<Call> onPage = formsOf(type).stream()
                .map(form -> onSelectedPage(form, mm, selected))
                .filter(OfferedCalls::isModelled)
                .toList();
        List<Call> calls = new ArrayList<>(onPage);
        if (type.takes(Arg.LEN)) {
            for (Call call : onPage) {
                calls.add(call.with(Arg.VA, selected.folioStart().index()).with(Arg.LEN, selected.folioPages()));
            }
        }
        return calls.stream().distinct().map(WholeCall::new).toList();
    }

    private static boolean isModelled(Call call) {
        return CallPlans.unsupportedPartOf(call) == null;
    }

    /** The forms of a call. The menu displays the first form, so the uninteresting forms are sorted to the end. */
    private static List<Call> formsOf(CallType type) {
        List<Call> forms = new ArrayList<>(AnyCalls.formsOf(type));
        forms.sort(Comparator.comparing(form -> isUninteresting(type, form))); // false sorts before true
        if (type == CallType.MMAP) {
            // AnyCalls has no form for a shared mapping, so add one.
            forms.add(forms.get(0).with(Arg.MAP, "shared"));
        }
        return forms;
    }

    /** Whether a form is an mmap without tags, or another call with only default arguments. */
    private static boolean isUninteresting(CallType type, Call form) {
        return type == CallType.MMAP ? !form.has(Arg.MTE) : form.equals(Call.of(type));
    }

    /** Fills in the arguments that aim a form at the selected page. An argument that the call lacks is ignored. */
    private static Call onSelectedPage(Call form, MmId mm, SelectedPage selected) {
        int unmappedAddress = selected.unmappedAddress().index();
        return form.with(Arg.MM, mm.index())
                .with(Arg.VA, selected.va().index())
                .with(Arg.CHILD, selected.nextChild().index()) // the process that a fork creates
                .with(Arg.TO, unmappedAddress) // the destination of an mremap
                .with(Arg.TAG, 1) // the tag and the data for a call that writes them
                .with(Arg.DATA, 1);
    }
}
