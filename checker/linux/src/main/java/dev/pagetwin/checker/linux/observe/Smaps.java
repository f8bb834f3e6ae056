package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.spec.syscall.Arg;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The VMAs of the test range in {@code /proc/PID/smaps}: see proc_pid_smaps(5). */
final class Smaps {
    /** The most pages that a program has. The executor's own mappings are further away. */
    private static final int MAX_PAGES = Arg.PAGES.max();

    private Smaps() {}

    /**
     * Returns {@code maps} and each field that is not 0 in all VMAs, with a list of the values in address order.
     *
     * @param range in hexadecimal: the address of page 0, the size of a page, and the offset of page 0 in the file
     */
    static Map<String, String> parse(String range, List<String> lines) {
        String[] numbers = range.split(" ");
        long base = hex(numbers[0]);
        long unit = hex(numbers[1]);
        Map<String, List<String>> fields = new LinkedHashMap<>();
        boolean inRange = false;
        for (String line : lines) {
            if (Character.isDigit(line.charAt(0)) || Character.isLowerCase(line.charAt(0))) {
                String[] words = line.split(" +");
                String[] ends = words[0].split("-");
                long first = (hex(ends[0]) - base) / unit;
                inRange = hex(ends[0]) >= base && first < MAX_PAGES;
                String offset = words[4].equals("0") ? "" : " at " + (hex(words[2]) - hex(numbers[2])) / unit;
                String vma = first + "-" + ((hex(ends[1]) - base) / unit - 1) + " " + words[1] + offset;
                if (inRange) {
                    fields.computeIfAbsent("maps", any -> new ArrayList<>()).add(vma);
                }
            } else if (inRange) {
                fields.computeIfAbsent(Behaviour.key(line) + " in smaps", any -> new ArrayList<>())
                        .add(Behaviour.rest(line));
            }
        }
        fields.values().removeIf(all -> all.stream().allMatch(value -> value.equals("0 kB") || value.equals("0")));
        Map<String, String> joined = new LinkedHashMap<>();
        fields.forEach((name, values) -> joined.put(name, String.join(" / ", values)));
        return joined;
    }

    private static long hex(String text) {
        return Long.parseUnsignedLong(text, 16);
    }
}
