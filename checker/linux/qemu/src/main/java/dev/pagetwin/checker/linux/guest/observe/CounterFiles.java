package dev.pagetwin.checker.linux.guest.observe;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The numbers in a guest's files in /proc and /sys. Each file is read once, when it is first needed. */
final class CounterFiles {
    static final String VMSTAT = "/proc/vmstat";
    static final String MEMINFO = "/proc/meminfo";
    static final String SLABINFO = "/proc/slabinfo";

    /**
     * A key (group 1) and its number (group 2). The key is empty for a number at the start of a line, or is the line's
     * first word with its delimiter, as in {@code MemFree: 12}, or is a node anywhere in the line, as in {@code N0=8}.
     */
    private static final Pattern ENTRY = Pattern.compile("(?m)(^|^[^\\s:=]++[: ]|(?<= )N\\d=) *(-?\\d+)(?!\\S)");

    /** {@code /proc/vmstat} shows a negative counter as 0, but {@code vm.stat_refresh} logs its true value. */
    private static final Pattern NEGATIVE_VMSTAT = Pattern.compile("vmstat_refresh: (\\w+ )(-\\d+)");

    /**
     * The number of top bits that no real amount reaches. They are replaced by sign extension, because the kernel's
     * conversion to kB may have shifted zeros into the top of a negative counter.
     */
    private static final int UNUSED_BITS = 16;

    private final UnaryOperator<String> reader;
    private final String console;
    private final Map<String, Map<String, Long>> entriesByPath = new HashMap<>();
    private final Map<String, String[]> wordsByPath = new HashMap<>();

    /**
     * @param reader returns the text of the file with a path, which is empty if there is no such file
     * @param console what the kernel printed while it finished its deferred work, before the files are read
     */
    CounterFiles(UnaryOperator<String> reader, String console) {
        this.reader = reader;
        this.console = console;
    }

    /** Returns a file's numbers in their order, by {@link LeakCounter.Term#key}. */
    Map<String, Long> entries(String path) {
        return entriesByPath.computeIfAbsent(path, this::parse);
    }

    /** Returns the number that a term names, without its factor; 0 if the file lacks it. */
    long value(LeakCounter.Term term) {
        if (!term.isColumn()) {
            return entries(term.path()).getOrDefault(term.key(), 0L);
        }
        String[] words = wordsByPath.computeIfAbsent(
                term.path(), path -> reader.apply(path).strip().split("\\s+"));
        // The key of a column is one marker character, followed by the number of the word, counted from 1.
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
     * Returns the number at the start of a text, or 0. A negative counter that was printed as unsigned is negative
     * again.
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
