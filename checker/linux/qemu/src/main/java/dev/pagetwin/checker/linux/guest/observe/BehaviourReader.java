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
 * Extracts a {@link Behaviour} from the trace of one run of a test program. The behaviour is all that the program has
 * seen of the kernel, as a map from {@link Observable}s, such as "result of mlock", to their values.
 *
 * <p>A program first prepares some pages, and then makes the <em>tested call</em>, a system call or a memory access.
 * The later calls only examine its effect: they observe the pages, swap them out, and read them back. The behaviour
 * covers the tested call and these later calls.
 *
 * <p>Return values and page contents come from the calls themselves. Page states and counters come from the special
 * call {@code observe}, which reads pagemap and files such as smaps and vmstat. {@link ObservedFiles} parses those.
 */
final class BehaviourReader {
    private static final String RESULT_PREFIX = "result of ";
    /** An observable that is present only if the program ended early. */
    private static final Observable EARLY_END = new Observable(Category.RESULT, "end of the program", "");

    private final Program program;
    private final Trace trace;

    /** What has been read so far, in the order of observation. */
    private final Map<Observable, String> values = new LinkedHashMap<>();

    private final List<PageState> pages = new ArrayList<>();

    /** Parses files such as smaps, and puts what it finds into {@link #values}. */
    private final ObservedFiles files;

    /** @param startCounters the kernel's counters before the tested call */
    BehaviourReader(Program program, Trace trace, Map<String, Long> startCounters) {
        this.program = program;
        this.trace = trace;
        this.files = new ObservedFiles(program, startCounters, values);
    }

    /** Returns the behaviour from the call with this number on. Calls count from 1. */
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
                // The later calls read the pages back once they have been swapped out.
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

    /** Adds a call's return value. {@code label} tells it from the results of other calls of the same type. */
    private void addResult(Call call, Observation seen, String label) {
        String result = seen.result() < 0 ? Errno.text(seen.result()) : Long.toString(seen.result());
        values.put(new Observable(Category.RESULT, RESULT_PREFIX + call.type().text(), label), result);
    }

    /** Adds what a call has seen in each of its pages, as in "load of page 3 in A", followed by {@code when}. */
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

    /**
     * Describes an access to a page by its fault. If there was no fault, describes the data and the MTE tag that were
     * read from the one granule (16 bytes) that the call names. The other granules are left out, because a separate
     * check compares them with the specification.
     */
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
            // The pages that this type of call picks vary. So keep only its return value, and whether the program ended
            // early.
            String result = RESULT_PREFIX + tested.text();
            values.keySet().removeIf(observable -> !observable.name().equals(result) && !observable.equals(EARLY_END));
        }
    }

    /** Processes are named by letters: A, B and C. */
    private static String processName(int mm) {
        return Arg.MM.text(mm);
    }
}
