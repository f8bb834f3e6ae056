package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Parses smaps for the VMAs in the test range. Addresses become page numbers, so kernels can be compared. */
final class Smaps {
    /** The process's other mappings, such as its code, are further away than this. */
    private static final int MAX_PAGES = Arg.PAGES.max();

    private static final int ADDRESSES = 0, PERMISSIONS = 1, OFFSET = 2, INODE = 4;

    static final Set<String> HUGETLB_SHARING = Set.of(resultKey("Shared_Hugetlb"), resultKey("Private_Hugetlb"));

    private static final Set<String> ZEROS = Set.of("0", "0 kB");

    private record TestRange(long address, long pageSize, long fileOffset) {
        static TestRange parse(String text) {
            String[] numbers = text.split(" ");
            return new TestRange(hex(numbers[0]), hex(numbers[1]), hex(numbers[2]));
        }

        /** {@code 0-3 rw-s at 2} says that pages 0 to 3 map the file from its page 2. Null outside the range. */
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
     * Maps each field that is not 0 everywhere to its values in all VMAs, such as {@code 4 kB / 0 kB}. The key
     * {@code maps} has the VMAs' bounds and permissions.
     *
     * @param range the three numbers of a {@link TestRange}, in hexadecimal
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

    /** Sums each kB field over the range. One seen only outside it gets 0, to show that the kernel has it. */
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

    /** A VMA starts with a lower-case hexadecimal address, all other lines with a capital letter. */
    private static boolean startsVma(String line) {
        return Character.isDigit(line.charAt(0)) || Character.isLowerCase(line.charAt(0));
    }

    private static long hex(String text) {
        return Long.parseUnsignedLong(text, 16);
    }
}
