package dev.pagetwin.checker.linux.guest.observe;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and parses the counters in a guest's files in /proc and /sys. Each file is read once, when it is first needed.
 */
final class CounterFiles {
    static final String VMSTAT = "/proc/vmstat";
    static final String MEMINFO = "/proc/meminfo";
    static final String SLABINFO = "/proc/slabinfo";

    /**
     * Matches a key (group 1) and its number (group 2). The key includes its delimiter, and has one of three forms:
     *
     * <ul>
     *   <li>empty, for a number at the start of a line;
     *   <li>a line's first word and a colon or space: "MemFree:" in "MemFree: 12", or "pgfault " in "pgfault 7";
     *   <li>a NUMA node anywhere in a line: "N0=" in "total=8 N0=8".
     * </ul>
     */
    private static final Pattern ENTRY = Pattern.compile("(?m)(^|^[^\\s:=]++[: ]|(?<= )N\\d=) *(-?\\d+)(?!\\S)");

    /** {@code /proc/vmstat} shows a negative counter as 0, but {@code vm.stat_refresh} logs its true value. */
    private static final Pattern NEGATIVE_VMSTAT = Pattern.compile("vmstat_refresh: (\\w+ )(-\\d+)");

    /**
     * The number of top bits of a 64-bit counter that {@link #number} overwrites by sign extension. No real amount is
     * large enough to need these bits. They are unreliable in a negative counter: the kernel may convert it to kB with
     * an unsigned right shift, which fills them with zeros.
     */
    private static final int UNUSED_BITS = 16;

    private final UnaryOperator<String> reader;
    private final String console;
    private final Map<String, Map<String, Long>> entriesByPath = new HashMap<>();
    private final Map<String, String[]> wordsByPath = new HashMap<>();

    /**
     * @param reader takes a path and returns the file's text, or an empty string if there is no such file
     * @param console the kernel's log from just before the files are read. It has the true values of negative counters
     */
    CounterFiles(UnaryOperator<String> reader, String console) {
        this.reader = reader;
        this.console = console;
    }

    /** Returns a file's numbers in their order. The keys are as in {@link #ENTRY}, and so include the delimiter. */
    Map<String, Long> entries(String path) {
        return entriesByPath.computeIfAbsent(path, this::parse);
    }

    /**
     * Returns the number that a term of a sum refers to, or 0 if the file lacks it. The term names a file, and either a
     * key or a column in it. The term's factor is not applied.
     */
    long value(LeakCounter.Term term) {
        if (!term.isColumn()) {
            return entries(term.path()).getOrDefault(term.key(), 0L);
        }
        String[] words = wordsByPath.computeIfAbsent(
                term.path(), path -> reader.apply(path).strip().split("\\s+"));
        // A column has a key such as "$3", which means the third word of the file.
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

    /**
     * Returns the number at the start of a text, or 0 if there is none. If the kernel has printed a negative counter
     * as a huge unsigned number, the result is the negative value.
     */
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
