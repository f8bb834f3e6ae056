package dev.pagetwin.checker.linux.guest.observe;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the counters in a guest's /proc and /sys. Each file is read once, when first needed. */
final class CounterFiles {
    static final String VMSTAT = "/proc/vmstat";
    static final String MEMINFO = "/proc/meminfo";
    static final String SLABINFO = "/proc/slabinfo";

    /** A key with its delimiter, and its number. Keys are like "MemFree:", "pgfault " and "N0=", or empty. */
    private static final Pattern ENTRY = Pattern.compile("(?m)(^|^[^\\s:=]++[: ]|(?<= )N\\d=) *(-?\\d+)(?!\\S)");

    /** {@code /proc/vmstat} shows a negative counter as 0, but {@code vm.stat_refresh} logs its true value. */
    private static final Pattern NEGATIVE_VMSTAT = Pattern.compile("vmstat_refresh: (\\w+ )(-\\d+)");

    /**
     * Top bits that no real amount needs. {@link #number} sign-extends over them, because the kernel may convert a
     * negative counter to kB with an unsigned shift.
     */
    private static final int UNUSED_BITS = 16;

    private final UnaryOperator<String> reader;
    private final String console;
    private final Map<String, Map<String, Long>> entriesByPath = new HashMap<>();
    private final Map<String, String[]> wordsByPath = new HashMap<>();

    /**
     * @param reader returns an empty string if there is no such file
     * @param console the log from just before the files are read, with the true values of negative counters
     */
    CounterFiles(UnaryOperator<String> reader, String console) {
        this.reader = reader;
        this.console = console;
    }

    /** In the file's order. The keys include their delimiter. */
    Map<String, Long> entries(String path) {
        return entriesByPath.computeIfAbsent(path, this::parse);
    }

    /** The term's number without its factor, or 0 if the file lacks it. */
    long value(LeakCounter.Term term) {
        if (!term.isColumn()) {
            return entries(term.path()).getOrDefault(term.key(), 0L);
        }
        String[] words = wordsByPath.computeIfAbsent(
                term.path(), path -> reader.apply(path).strip().split("\\s+"));
        int column = Integer.parseInt(term.key().substring(1));
        return column <= words.length ? number(words[column - 1]) : 0;
    }

    private Map<String, Long> parse(String path) {
        Map<String, Long> entries = new LinkedHashMap<>();
        Matcher entry = ENTRY.matcher(reader.apply(path));
        while (entry.find()) {
            String key = String.valueOf(entry.group(1));
            long value = number(String.valueOf(entry.group(2)));
            if (path.equals(SLABINFO)) {
                // Several slab caches can have one name.
                entries.merge(key, value, Long::sum);
            } else {
                entries.putIfAbsent(key, value);
            }
        }
        if (path.equals(VMSTAT)) {
            restoreNegativeValues(entries);
        }
        return entries;
    }

    private void restoreNegativeValues(Map<String, Long> vmstat) {
        Matcher warning = NEGATIVE_VMSTAT.matcher(console);
        while (warning.find()) {
            String key = String.valueOf(warning.group(1));
            Long shown = vmstat.get(key);
            if (shown != null && shown <= 0) {
                vmstat.put(key, number(String.valueOf(warning.group(2))));
            }
        }
    }

    /** The number that starts a text, or 0. A negative counter that was printed as unsigned comes out negative. */
    static long number(String text) {
        boolean negative = text.startsWith("-");
        long value = 0;
        for (int i = negative ? 1 : 0; i < text.length() && Character.isDigit(text.charAt(i)); i++) {
            value = value * 10 + text.charAt(i) - '0';
        }
        long signExtended = value << UNUSED_BITS >> UNUSED_BITS;
        return negative ? -value : signExtended;
    }
}
