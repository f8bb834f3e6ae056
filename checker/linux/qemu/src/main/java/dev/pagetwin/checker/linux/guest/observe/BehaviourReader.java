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
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Extracts a {@link Behaviour} from the trace of one run of a test program. The behaviour is all that the program has
 * seen of the kernel, as a map from {@link Observable}s, such as "result of mlock", to their values.
 *
 * <p>A program first prepares some pages, and then makes the <em>tested call</em>, a system call or a memory access.
 * The later calls only examine its effect: they observe the pages, swap them out, and read them back. The behaviour
 * covers the tested call and these later calls.
 *
 * <p>Return values and page contents come from the calls themselves. Page states and counters come from the special
 * call {@code observe}, which reads pagemap and files such as smaps and vmstat. A counter is recorded as its change
 * since before the tested call.
 */
final class BehaviourReader {
    /** The files whose counters cover the whole machine. */
    private static final Pattern MACHINE_WIDE_FILES = Pattern.compile("vmstat|meminfo|hugepages-\\d+kB");

    private static final String RESULT_PREFIX = "result of ";
    /** An observable that is present only if the program ended early. */
    private static final Observable EARLY_END = new Observable(Category.RESULT, "end of the program", "");

    private final Program program;
    private final Trace trace;
    /** The values of the counters before the tested call. */
    private final Map<String, Long> startCounters;

    /**
     * Whether a call of the program works on all of the machine's memory. The effect of such a call depends on the
     * layout of memory, which differs after each boot. So the counters of the whole machine cannot be compared.
     */
    private final boolean hasMachineWideCall;

    // These become the fields of the Behaviour.
    private final Map<Observable, String> values = new LinkedHashMap<>();
    /** The counters among {@link #values} once more, as numbers. */
    private final Map<Observable, Long> counterAmounts = new HashMap<>();
    private final Map<String, Long> absoluteCounters = new LinkedHashMap<>();
    private final List<PageState> pages = new ArrayList<>();

    BehaviourReader(Program program, Trace trace, Map<String, Long> startCounters) {
        this.program = program;
        this.trace = trace;
        this.startCounters = startCounters;
        this.hasMachineWideCall = program.calls().stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.MACHINE_WIDE));
    }

    /** Returns the behaviour from the call with this number on. Calls count from 1. */
    Behaviour readFrom(int testedCall) {
        addCalls(testedCall);
        removeIncomparable(program.calls().get(testedCall - 1).type());
        return new Behaviour(values, counterAmounts, absoluteCounters, pages);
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
                // Processes are named by letters, so this is "of A" or "of B".
                String ofProcess = "of " + Arg.MM.text(call.mm());
                addFiles(trace.text(number), ofProcess);
            } else {
                // The calls after the tested call read the pages back once they have been swapped out.
                String when = number == testedCall ? "" : "after swap-out";
                addCall(call, completion.seen(), when);
            }
        }
    }

    /** Removes the observables that vary from boot to boot, even on the same kernel. */
    private void removeIncomparable(CallType tested) {
        // For small hugetlb pages, the kernel does not tell reliably whether a page is shared.
        if (!PageState.reportsSharing(program)) {
            values.keySet().removeIf(observable -> Smaps.HUGETLB_SHARING.contains(observable.name()));
        }
        if (CallTable.row(tested).has(CallRow.Flag.NOT_COMPARED)) {
            // The pages that this type of call picks vary. So keep only its return value, and whether the program ended
            // early.
            String result = RESULT_PREFIX + tested.text();
            values.keySet().removeIf(observable -> !observable.name().equals(result) && !observable.equals(EARLY_END));
        }
    }

    private void addPage(PageState state) {
        pages.add(state);
        String where = "of page " + state.page() + " in " + Arg.MM.text(state.mm());
        state.textBySource()
                .forEach((name, value) -> values.put(new Observable(Category.PAGE_STATE, name, where), value));
    }

    /**
     * Adds a call's result, and what it saw in each page. {@code when} is empty for the tested call, and is
     * "after swap-out" for a later call, which keeps their observables apart.
     */
    private void addCall(Call call, Observation seen, String when) {
        String name = call.type().text();
        String whichCall = when.isEmpty() ? "" : "(" + call + ") " + when;
        String result = seen.result() < 0 ? Errno.text(seen.result()) : Long.toString(seen.result());
        values.put(new Observable(Category.RESULT, RESULT_PREFIX + name, whichCall), result);
        for (int i = 0; i < seen.pages().size(); i++) {
            // A call names its first page either by address (va) or by file offset (off), and the other one is 0.
            String page = "page " + (call.va() + call.get(Arg.OFF) + i) + " in " + Arg.MM.text(call.mm());
            values.put(
                    new Observable(Category.DATA, name, "of " + page + (when.isEmpty() ? "" : " " + when)),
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

    /**
     * Adds the contents of the files that {@code observe} has read. The text has one section for each file: a form
     * feed, a line with the file's name, and then lines with a key and a value. Two sections are not real files:
     *
     * <ul>
     *   <li>{@code range} has the address of the program's pages. It precedes {@code smaps}, and selects the VMAs
     *       there;
     *   <li>{@code file} has counters of the file that the program maps.
     * </ul>
     */
    private void addFiles(String text, String ofProcess) {
        String range = "";
        for (String section : text.split("\f")) {
            List<String> lines = section.lines().toList();
            String file = lines.isEmpty() ? "" : lines.get(0);
            // An empty section has no first line to skip.
            List<String> body = lines.subList(Math.min(1, lines.size()), lines.size());
            switch (file) {
                case "range" -> range = body.get(0);
                case "smaps" ->
                    Smaps.parse(range, body)
                            .forEach((name, value) -> putUnlessIgnored(Category.PROCESS, name, ofProcess, value));
                case "status" ->
                    body.forEach(line -> putUnlessIgnored(
                            Category.PROCESS, ProcLine.key(line) + " in status", ofProcess, ProcLine.value(line)));
                case "file" -> body.forEach(this::addCounterOfMappedFile);
                default -> body.forEach(line -> addCounter(file, line));
            }
        }
    }

    private void addCounterOfMappedFile(String line) {
        String name = ProcLine.key(line);
        String value = ProcLine.value(line);
        putCounter(name, /* where= */ "of the file", CounterFiles.number(value), value);
    }

    /**
     * Adds one line of a statistics file, as the change since {@code startCounters}. If the line is a bare number, the
     * counter is named after the file.
     */
    private void addCounter(String file, String line) {
        boolean hasNoKey = line.indexOf(' ') < 0;
        String name = hasNoKey ? file : ProcLine.key(line) + " in " + file;
        long value = CounterFiles.number(hasNoKey ? line : ProcLine.value(line));
        long change = value - startCounters.getOrDefault(name, 0L);
        absoluteCounters.put(name, value);
        boolean comparable =
                !(hasMachineWideCall && MACHINE_WIDE_FILES.matcher(file).matches());
        if (change != 0 && comparable) {
            String sign = change > 0 ? "+" : "";
            String unit = line.endsWith("kB") ? " kB" : "";
            putCounter(name, /* where= */ "", change, sign + change + unit);
        }
    }

    private void putCounter(String name, String where, long amount, String text) {
        counterAmounts.put(new Observable(Category.COUNTER, name, where), amount);
        putUnlessIgnored(Category.COUNTER, name, where, text);
    }

    /**
     * Records a value, unless the resource {@code ignored.txt} excludes the observable from comparisons. An empty value
     * and "0 kB" are not recorded either, so they compare equal to a missing observable.
     */
    private void putUnlessIgnored(Category category, String name, String where, String value) {
        if (!value.isEmpty() && !value.equals("0 kB") && !IgnoredObservables.contains(name)) {
            values.put(new Observable(category, name, where), value);
        }
    }
}
