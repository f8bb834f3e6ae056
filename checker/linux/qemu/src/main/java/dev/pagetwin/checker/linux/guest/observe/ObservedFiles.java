package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.observe.Observable.Category;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Parses the files, such as smaps and vmstat, that the {@code observe} calls of one test program have read. A line
 * normally becomes an {@link Observable} with a value. For a counter of the system, that is its change: if
 * {@code pgfault} in vmstat was 100 at the start and is now 104, then "pgfault in vmstat" has the value "+4".
 *
 * <p>The guest sends the files of a call as one text, with a section for each file: a form feed, a line with the file's
 * name, and then lines with a key and a value. Not every section is a real file. For example:
 *
 * <ul>
 *   <li>{@code range} has the address of the program's pages. It precedes {@code smaps}, and selects the VMAs there;
 *   <li>{@code file} has counters of the file that the program maps.
 * </ul>
 */
final class ObservedFiles {
    /** The files whose counters cover the whole machine. */
    private static final Pattern MACHINE_WIDE_FILES = Pattern.compile("vmstat|meminfo|hugepages-\\d+kB");

    /** The counters at the start, by names such as "pgfault in vmstat". */
    private final Map<String, Long> startCounters;

    /**
     * Whether a call of the program works on all of the machine's memory. The effect of such a call depends on the
     * layout of memory, which differs after each boot. So the counters of the whole machine cannot be compared.
     */
    private final boolean hasMachineWideCall;

    private final Map<Observable, String> values;
    private final Map<Observable, Long> counterAmounts = new HashMap<>();
    private final Map<String, Long> absoluteCounters = new LinkedHashMap<>();

    /** @param values the map to which {@link #add} adds the observables */
    ObservedFiles(Program program, Map<String, Long> startCounters, Map<Observable, String> values) {
        this.startCounters = startCounters;
        this.hasMachineWideCall = program.calls().stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.MACHINE_WIDE));
        this.values = values;
    }

    /** The values of the observables that are counters, as numbers: 4 for "+4". */
    Map<Observable, Long> counterAmounts() {
        return counterAmounts;
    }

    /** The counters as the kernel has printed them, without their values at the start subtracted. */
    Map<String, Long> absoluteCounters() {
        return absoluteCounters;
    }

    /** Adds the files that one call has read. {@code ofProcess} names the calling process, as in "of A". */
    void add(String text, String ofProcess) {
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
