package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.observe.Observable.Category;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Extracts a {@link Behaviour} from a trace. The calls after the tested one observe, swap out and read back its pages.
 */
final class BehaviourReader {
    private static final String RESULT_PREFIX = "result of ";
    private static final Observable EARLY_END = new Observable(Category.RESULT, "end of the program", "");

    private final Program program;
    private final Trace trace;

    private final Map<Observable, String> values = new LinkedHashMap<>();

    private final List<PageState> pages = new ArrayList<>();

    private final ObservedFiles files;

    BehaviourReader(Program program, Trace trace, Map<String, Long> startCounters) {
        this.program = program;
        this.trace = trace;
        this.files = new ObservedFiles(program, startCounters, values);
    }

    /** Calls count from 1. */
    Behaviour readFrom(int testedCall) {
        addCalls(testedCall);
        removeIncomparable(program.calls().get(testedCall - 1).type());
        return new Behaviour(values, files.counterAmounts(), files.absoluteCounters(), pages);
    }

    private void addCalls(int testedCall) {
        for (int number = testedCall; number <= program.calls().size(); number++) {
            Call call = program.calls().get(number - 1);
            Trace.Completion completion = trace.completion(number);
            if (completion == null) {
                values.put(EARLY_END, "before call " + number);
                return;
            }
            if (call.type() == CallType.OBSERVE) {
                PageState.of(program, trace, number).forEach(this::addPage);
                files.add(trace.observedText(number), "of " + processName(call.mm()));
            } else if (number == testedCall) {
                addResult(call, completion.seen(), /* label= */ "");
                addAccesses(call, completion.seen(), /* when= */ "");
            } else {
                addResult(call, completion.seen(), "(" + call + ") after swap-out");
                addAccesses(call, completion.seen(), " after swap-out");
            }
        }
    }

    private void addPage(PageState state) {
        pages.add(state);
        String where = "of page " + state.page() + " in " + processName(state.mm());
        state.textBySource()
                .forEach((name, value) -> values.put(new Observable(Category.PAGE_STATE, name, where), value));
    }

    private void addResult(Call call, Observation seen, String label) {
        String result = seen.result() < 0 ? Errno.text(seen.result()) : Long.toString(seen.result());
        values.put(new Observable(Category.RESULT, RESULT_PREFIX + call.type().text(), label), result);
    }

    private void addAccesses(Call call, Observation seen, String when) {
        // A call names its first page either by address (va) or by file offset (off), and the other one is 0.
        int firstPage = call.va() + call.get(Arg.OFF);
        for (int i = 0; i < seen.pages().size(); i++) {
            String where = "of page " + (firstPage + i) + " in " + processName(call.mm()) + when;
            values.put(
                    new Observable(Category.DATA, call.type().text(), where),
                    describeAccess(call, seen.pages().get(i)));
        }
    }

    /** Describes only the granule that the call names: a separate check compares the others with the specification. */
    private static String describeAccess(Call call, Observation.Access access) {
        if (access.fault() != Observation.Fault.NONE) {
            return access.fault().toString();
        }
        int granule = call.get(Arg.GRANULE);
        List<String> parts = new ArrayList<>();
        if (call.type().reads(Content.Field.DATA)) {
            parts.add("data " + access.content().get(Content.Field.DATA, granule));
        }
        if (call.type().reads(Content.Field.TAG)) {
            parts.add("tag " + access.content().get(Content.Field.TAG, granule));
        }
        return parts.isEmpty() ? "done" : String.join(" with ", parts);
    }

    /** Removes the observables that vary from boot to boot, even on the same kernel. */
    private void removeIncomparable(CallType tested) {
        // For small hugetlb pages, the kernel does not tell reliably whether a page is shared.
        if (!PageReports.isSharingReliable(program)) {
            values.keySet().removeIf(observable -> Smaps.HUGETLB_SHARING.contains(observable.name()));
        }
        if (CallTable.row(tested).has(CallRow.Flag.NOT_COMPARED)) {
            // The pages that this type of call picks vary.
            String result = RESULT_PREFIX + tested.text();
            values.keySet().removeIf(observable -> !observable.name().equals(result) && !observable.equals(EARLY_END));
        }
    }

    private static String processName(int mm) {
        return Arg.MM.text(mm);
    }
}
