package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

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

    /**
     * Parses the files that {@code observe} calls have read. The guest sends a section for each: a form feed, a line
     * with its name, and lines with a key and a value. Some are no real files: {@code range} has the address of the
     * program's pages, and selects the VMAs in the {@code smaps} after it; {@code file} has counters of the mapped
     * file.
     */
    private static final class ObservedFiles {
        private static final Pattern MACHINE_WIDE_FILES = Pattern.compile("vmstat|meminfo|hugepages-\\d+kB");

        private static final Pattern IGNORED = Pattern.compile(Resource.text(ObservedFiles.class, "ignored.txt")
                .lines()
                .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(" "))
                .map(line -> line.replace(" | ", "|"))
                .collect(Collectors.joining("|")));

        private static final Map<String, Boolean> IS_IGNORED = new ConcurrentHashMap<>();

        private final Map<String, Long> startCounters;

        /** The effect of a machine-wide call varies with each boot, so the machine's counters cannot be compared. */
        private final boolean hasMachineWideCall;

        private final Map<Observable, String> values;
        private final Map<Observable, Long> counterAmounts = new HashMap<>();
        private final Map<String, Long> absoluteCounters = new LinkedHashMap<>();

        ObservedFiles(Program program, Map<String, Long> startCounters, Map<Observable, String> values) {
            this.startCounters = startCounters;
            this.hasMachineWideCall = program.calls().stream()
                    .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.MACHINE_WIDE));
            this.values = values;
        }

        Map<Observable, Long> counterAmounts() {
            return counterAmounts;
        }

        Map<String, Long> absoluteCounters() {
            return absoluteCounters;
        }

        /** {@code ofProcess} names the calling process, as in "of A". */
        void add(String text, String ofProcess) {
            String range = "";
            for (String section : text.split("\f")) {
                List<String> lines = section.lines().toList();
                String file = lines.isEmpty() ? "" : lines.get(0);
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

        /** An empty value and "0 kB" are not recorded, so that they compare equal to a missing observable. */
        private void putUnlessIgnored(Category category, String name, String where, String value) {
            if (!value.isEmpty() && !value.equals("0 kB") && !isIgnored(name)) {
                values.put(new Observable(category, name, where), value);
            }
        }

        /**
         * Reads {@code ignored.txt}: an unindented line has regexes separated by {@code " | "}, an indented one the
         * reason.
         */
        private static boolean isIgnored(String name) {
            return IS_IGNORED.computeIfAbsent(name, IGNORED.asMatchPredicate()::test);
        }
    }
}
