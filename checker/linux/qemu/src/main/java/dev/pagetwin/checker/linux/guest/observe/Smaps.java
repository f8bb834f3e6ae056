package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses {@code /proc/PID/smaps} (see proc_pid_smaps(5)) for the VMAs in the <em>test range</em>, the addresses on
 * which a test program works. Addresses become page numbers within that range, so two kernels can be compared.
 */
final class Smaps {
    /** The largest size of the test range. The process's other mappings, such as its code, are further away. */
    private static final int MAX_PAGES = Arg.PAGES.max();

    /** The columns of the line that starts a VMA. */
    private static final int ADDRESSES = 0, PERMISSIONS = 1, OFFSET = 2, INODE = 4;

    /** The keys in the result of {@link #parse} that tell shared hugetlb pages from private ones. */
    static final Set<String> HUGETLB_SHARING = Set.of(resultKey("Shared_Hugetlb"), resultKey("Private_Hugetlb"));

    private static final Set<String> ZEROS = Set.of("0", "0 kB");

    /** The address of page 0, the size of a page, and the offset of page 0 in the file that the program maps. */
    private record TestRange(long address, long pageSize, long fileOffset) {
        static TestRange parse(String text) {
            String[] numbers = text.split(" ");
            return new TestRange(hex(numbers[0]), hex(numbers[1]), hex(numbers[2]));
        }

        /**
         * Describes a VMA, given its first line in smaps. For example, {@code 0-3 rw-s at 2} means that pages 0 to 3
         * map the file from its page 2 on. Returns null if the VMA starts outside the range.
         */
        @Nullable
        String describe(String heading) {
            String[] columns = heading.split(" +");
            String[] bounds = columns[ADDRESSES].split("-");
            long start = hex(bounds[0]);
            long firstPage = (start - address) / pageSize;
            if (start < address || firstPage >= MAX_PAGES) {
                return null;
            }
            long lastPage = (hex(bounds[1]) - address) / pageSize - 1;
            String vma = firstPage + "-" + lastPage + " " + columns[PERMISSIONS];
            boolean anonymous = columns[INODE].equals("0");
            return anonymous ? vma : vma + " at " + (hex(columns[OFFSET]) - fileOffset) / pageSize;
        }
    }

    private Smaps() {}

    private static String resultKey(String field) {
        return field + " in smaps";
    }

    /**
     * Maps each field of smaps to its values in all VMAs, in address order. For example, with two VMAs the key
     * {@code Rss in smaps} may have the value {@code 4 kB / 0 kB}. A field that is 0 everywhere is left out. The extra
     * key {@code maps} has the bounds and permissions of the VMAs.
     *
     * @param range the three numbers of a {@link TestRange} in hexadecimal, as the guest reports them
     * @param lines the lines of smaps
     */
    static Map<String, String> parse(String range, List<String> lines) {
        Map<String, String> joined = new LinkedHashMap<>();
        valuesByField(TestRange.parse(range), lines).forEach((field, values) -> {
            if (!ZEROS.containsAll(values)) {
                joined.put(field, String.join(" / ", values));
            }
        });
        return joined;
    }

    /**
     * Returns the sum over the test range of each field that is given in kB. A field that occurs only in VMAs outside
     * the range gets the sum 0, so the caller can see that the kernel has this field.
     */
    static Map<String, Long> totals(String range, List<String> lines) {
        TestRange testRange = TestRange.parse(range);
        Map<String, Long> totals = new LinkedHashMap<>();
        boolean inRange = false;
        for (String line : lines) {
            if (startsVma(line)) {
                inRange = testRange.describe(line) != null;
            } else if (line.endsWith(" kB")) {
                long kilobytes = inRange ? CounterFiles.number(ProcLine.value(line)) : 0;
                totals.merge(ProcLine.key(line), kilobytes, Long::sum);
            }
        }
        return totals;
    }

    private static Map<String, List<String>> valuesByField(TestRange range, List<String> lines) {
        Map<String, List<String>> fields = new LinkedHashMap<>();
        // The description of the current VMA, or null while the lines belong to a VMA outside the test range.
        String vma = null;
        for (String line : lines) {
            if (startsVma(line)) {
                vma = range.describe(line);
                if (vma != null) {
                    fields.computeIfAbsent("maps", _ -> new ArrayList<>()).add(vma);
                }
            } else if (vma != null) {
                fields.computeIfAbsent(resultKey(ProcLine.key(line)), _ -> new ArrayList<>())
                        .add(ProcLine.value(line));
            }
        }
        return fields;
    }

    /**
     * The first line of a VMA starts with a lower-case hexadecimal address. All other lines start with a capital
     * letter.
     */
    private static boolean startsVma(String line) {
        return Character.isDigit(line.charAt(0)) || Character.isLowerCase(line.charAt(0));
    }

    private static long hex(String text) {
        return Long.parseUnsignedLong(text, 16);
    }
}
