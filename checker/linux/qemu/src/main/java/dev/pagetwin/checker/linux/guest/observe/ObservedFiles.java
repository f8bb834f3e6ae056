package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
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
 * Parses the files that {@code observe} calls have read. The guest sends a section for each: a form feed, a line with
 * its name, and lines with a key and a value. Some are no real files: {@code range} has the address of the program's
 * pages, and selects the VMAs in the {@code smaps} after it; {@code file} has counters of the mapped file.
 */
final class ObservedFiles {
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
     * Reads {@code ignored.txt}: an unindented line has regexes separated by {@code " | "}, an indented one the reason.
     */
    private static boolean isIgnored(String name) {
        return IS_IGNORED.computeIfAbsent(name, IGNORED.asMatchPredicate()::test);
    }

}
