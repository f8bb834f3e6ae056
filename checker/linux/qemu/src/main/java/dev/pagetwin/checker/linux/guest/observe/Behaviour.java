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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * All that a program could see of the kernel from one call on: results, data, page states and counters. The behaviour
 * on a patched kernel is compared with that on the <em>base</em>, the same kernel without the patch.
 *
 * <p>An {@link Observable} is one thing that can be seen. It has a name, such as {@code VmLck in status}, and a place,
 * such as {@code of A} for the process A. A behaviour maps each observable to its value as text.
 *
 * <p>A behaviour starts at the <em>tested call</em>. The calls after the tested call only examine its effect: they
 * observe the pages, swap them out, and read them back. Results and data come from the calls themselves. Page states
 * and counters come from {@code observe} calls, which read pagemap and files such as smaps and vmstat. A counter is
 * recorded as its change since before the tested call. The resource {@code ignored.txt} lists the observables that are
 * left out.
 */
public final class Behaviour {
    /**
     * Matches the names that {@code ignored.txt} lists. In that file, an unindented line has regular expressions,
     * separated by {@code " | "}. An indented line gives the reason, and a line with {@code #} is a comment. All
     * expressions are joined into one pattern.
     */
    private static final Pattern IGNORED = Pattern.compile(Resource.text(Behaviour.class, "ignored.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(" "))
            .map(line -> line.replace(" | ", "|"))
            .collect(Collectors.joining("|")));

    /** Caches whether a name matches {@link #IGNORED}. */
    private static final Map<String, Boolean> IS_IGNORED = new ConcurrentHashMap<>();

    /** The value of a missing observable. So a counter that a patch adds is no difference as long as it stays 0. */
    private static final String ZERO = "0";

    /** The files whose counters cover the whole machine. See {@link #machineWide}. */
    private static final Pattern MACHINE_WIDE_FILES = Pattern.compile("vmstat|meminfo|hugepages-\\d+kB");

    private static final String RESULT_PREFIX = "result of ";
    /** An observable that is present only if the program ended early. */
    private static final Observable EARLY_END = new Observable(Category.RESULT, "end of the program", "");

    /** The value of each observable, in the order of observation. */
    private final Map<Observable, String> values = new LinkedHashMap<>();
    /**
     * For each observable that is a counter, its value as a number. This gives the direction of a {@link Difference}.
     */
    private final Map<Observable, Long> amounts = new HashMap<>();

    /**
     * The value of each counter as it was read, by name. In contrast, {@link #values} has the change of the counter.
     */
    private final Map<String, Long> counters = new LinkedHashMap<>();

    private final List<PageState> pages = new ArrayList<>();

    /**
     * Whether a call of the program works on all of the machine's memory. The effect of such a call depends on where
     * the boot has put things, so the counters of the whole machine cannot be compared.
     */
    private final boolean machineWide;

    /**
     * An observable that has different values on the two kernels.
     *
     * @param now its value on the kernel under test
     * @param was its value on the base
     * @param direction 1 for a counter that is higher than on the base, -1 for one that is lower; 0 for other
     *     observables, and after a race
     */
    public record Difference(Observable observable, String now, String was, int direction) {
        @Override
        public String toString() {
            return observable + " is " + now + ", was " + was;
        }
    }

    private Behaviour(boolean machineWide) {
        this.machineWide = machineWide;
    }

    /**
     * Collects the behaviour from a trace, beginning with the tested call.
     *
     * @param first the number of the tested call, counted from 1
     * @param startCounters the {@link #counters} before the tested call. They are subtracted, since two kernels boot to
     *     different values
     */
    public static Behaviour of(Program program, Trace trace, int first, Map<String, Long> startCounters) {
        boolean machineWide = program.calls().stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.MACHINE_WIDE));
        Behaviour behaviour = new Behaviour(machineWide);
        behaviour.addCalls(program, trace, first, startCounters);
        behaviour.removeIncomparable(program, program.calls().get(first - 1).type());
        return behaviour;
    }

    private void addCalls(Program program, Trace trace, int first, Map<String, Long> startCounters) {
        for (int number = first; number <= program.calls().size(); number++) {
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
                addFiles(trace.text(number), ofProcess, startCounters);
            } else {
                // The calls after the tested call read the pages back once they have been swapped out.
                String when = number == first ? "" : "after swap-out";
                addCall(call, completion.seen(), when);
            }
        }
    }

    /** Removes the observables that vary from boot to boot, even on the same kernel. */
    private void removeIncomparable(Program program, CallType tested) {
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

    Map<Observable, String> values() {
        return values;
    }

    /** The states of the pages that were observed, in that order. */
    public List<PageState> pages() {
        return pages;
    }

    /** The counters of the system and of the cgroup as they were read, by names such as {@code pgfault in vmstat}. */
    public Map<String, Long> counters() {
        return counters;
    }

    /** Returns the observables that have another value on the base, in the order in which they were observed. */
    public List<Difference> differencesFrom(Behaviour base) {
        Set<Observable> observables = new LinkedHashSet<>(values.keySet());
        observables.addAll(base.values.keySet());
        List<Difference> differences = new ArrayList<>();
        for (Observable observable : observables) {
            Difference difference = differenceFrom(base, observable);
            if (difference != null) {
                differences.add(difference);
            }
        }
        return differences;
    }

    /** Returns how one observable differs from the base's, or null if it has the same value. */
    public @Nullable Difference differenceFrom(Behaviour base, Observable observable) {
        String now = value(observable);
        String was = base.value(observable);
        if (now.equals(was)) {
            return null;
        }
        int direction = Long.compare(amounts.getOrDefault(observable, 0L), base.amounts.getOrDefault(observable, 0L));
        return new Difference(observable, now, was, direction);
    }

    /** Returns the value of an observable, which is 0 if it was not seen. */
    public String value(Observable observable) {
        return values.getOrDefault(observable, ZERO);
    }

    /**
     * Returns the value of an observable that is given as text, as in the title of a saved failure. Returns 0 if the
     * observable was not seen.
     */
    public String value(String subject) {
        for (Observable observable : values.keySet()) {
            if (observable.toString().equals(subject)) {
                return value(observable);
            }
        }
        return ZERO;
    }

    private void addPage(PageState state) {
        pages.add(state);
        String where = "of page " + state.page() + " in " + Arg.MM.text(state.mm());
        state.values().forEach((name, value) -> values.put(new Observable(Category.PAGE_STATE, name, where), value));
    }

    /**
     * Adds a call's result, and what it saw in each page. {@code when} is empty for the tested call. For a later call
     * it is a phrase that becomes part of each observable's place, so that the observables of different calls stay
     * apart.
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
     * Describes an access to a page by its fault, or else by the data and the MTE tag that it has read. A granule is
     * the 16 bytes that share a tag. Only the granule that the call names is described, since the check against the
     * specification covers all other granules.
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
     * Adds the files that {@code observe} has read. The text has one section for each file: a form feed, the file's
     * name on a line, and then lines of a key and a value. Two sections are special. The section {@code range} locates
     * the program's pages, so that {@link Smaps} can pick their VMAs from the later section {@code smaps}. The section
     * {@code file} has counters of the file that the program maps.
     */
    private void addFiles(String text, String ofProcess, Map<String, Long> startCounters) {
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
                    body.forEach(line ->
                            putUnlessIgnored(Category.PROCESS, key(line) + " in status", ofProcess, rest(line)));
                case "file" ->
                    body.forEach(
                            line -> putCounter(key(line), "of the file", CounterFiles.number(rest(line)), rest(line)));
                default -> body.forEach(line -> addCounter(file, line, startCounters));
            }
        }
    }

    /**
     * Adds one line of a statistics file, as the change since {@code startCounters}. A file that holds only a number
     * gives its own name to the counter.
     */
    private void addCounter(String file, String line, Map<String, Long> startCounters) {
        boolean hasNoKey = line.indexOf(' ') < 0;
        String name = hasNoKey ? file : key(line) + " in " + file;
        long value = CounterFiles.number(hasNoKey ? line : rest(line));
        long change = value - startCounters.getOrDefault(name, 0L);
        counters.put(name, value);
        boolean comparable = !(machineWide && MACHINE_WIDE_FILES.matcher(file).matches());
        if (change != 0 && comparable) {
            String sign = change > 0 ? "+" : "";
            String unit = line.endsWith("kB") ? " kB" : "";
            putCounter(name, /* where= */ "", change, sign + change + unit);
        }
    }

    private void putCounter(String name, String where, long amount, String text) {
        amounts.put(new Observable(Category.COUNTER, name, where), amount);
        putUnlessIgnored(Category.COUNTER, name, where, text);
    }

    /**
     * Records a value, unless {@code ignored.txt} lists its name. An empty value and "0 kB" are left out too, so that
     * they equal a missing observable.
     */
    private void putUnlessIgnored(Category category, String name, String where, String value) {
        if (!value.isEmpty() && !value.equals("0 kB") && !isIgnored(name)) {
            values.put(new Observable(category, name, where), value);
        }
    }

    private static boolean isIgnored(String name) {
        return IS_IGNORED.computeIfAbsent(name, IGNORED.asMatchPredicate()::test);
    }

    /** Returns a line of a /proc file up to its first colon or space. */
    static String key(String line) {
        int end = 0;
        while (end < line.length() && line.charAt(end) != ':' && line.charAt(end) != ' ') {
            end++;
        }
        return line.substring(0, end);
    }

    /** Returns what follows the {@link #key} of a line. */
    static String rest(String line) {
        return line.substring(Math.min(line.length(), key(line).length() + 1)).strip();
    }
}
