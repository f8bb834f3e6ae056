package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Translates the model's page data back into the byte that a test program has written.
 *
 * <p>A program can fill any granule (16 bytes of a page) with any byte. The model keeps just one of 16 values for a
 * whole page ({@link CallPlans#dataValue}). For example, the bytes 1 and 16 both become the value 1.
 *
 * <p>To translate a value back, this class looks at all writes of the program. It collects the bytes that become this
 * value, and that can have reached the address. If there is exactly one such byte, that byte is the answer. Otherwise
 * the data is reported as unknown.
 */
final class DataValues {
    /** The granules from {@code first} up to, but not including, {@code end}. */
    private record GranuleRange(int first, int end) {
        boolean contains(int granule) {
            return first <= granule && granule < end;
        }
    }

    /** Every byte that the program writes. */
    private final Set<Integer> bytes = new HashSet<>();

    /** For each address, the bytes that are written to it or that mremap moves to it. */
    private final Map<Integer, Set<Integer>> bytesByAddress = new HashMap<>();

    /** The distinct ranges of granules that the program's writes cover within a page. */
    private final Set<GranuleRange> granuleRanges = new HashSet<>();

    /** Whether some call gives the granules of a page different bytes. */
    private final boolean variesByGranule;

    /** Whether the program may map its file. Data can then reach any address through the file. */
    private final boolean usesFile;

    DataValues(Program program) throws UnsupportedByModel {
        variesByGranule = program.calls().stream()
                .anyMatch(call ->
                        call.type().takes(Arg.DATA) && call.is(Arg.VARY, "by-granule") && call.has(Arg.GRANULES));
        usesFile = program.uses(Arg.MAP);
        // In a race, a store that is listed after an mremap may run before it. The mremap then moves the stored bytes
        // too. A second pass over the calls accounts for that.
        int passes = program.uses(Arg.RACE) ? 2 : 1;
        for (int pass = 0; pass < passes; pass++) {
            for (Call call : program.calls()) {
                if (call.type().takes(Arg.DATA)) {
                    addWrite(call, bytes, bytesByAddress, granuleRanges);
                }
                if (call.type() == CallType.MREMAP) {
                    addMove(call, bytesByAddress);
                }
            }
        }
        boolean granulesMayDiffer = variesByGranule || granuleRanges.size() > 1;
        requireOneValuePerPageSuffices(program, bytes, granulesMayDiffer);
    }

    private static void addWrite(
            Call write, Set<Integer> bytes, Map<Integer, Set<Integer>> byAddress, Set<GranuleRange> granuleRanges) {
        int firstGranule = write.get(Arg.GRANULE);
        for (int i = 0; i < write.len(); i++) {
            int written = write.valueWritten(i, firstGranule);
            bytes.add(written);
            bytesAt(byAddress, write.va() + i).add(written);
            granuleRanges.add(new GranuleRange(firstGranule, firstGranule + write.get(Arg.GRANULES)));
        }
    }

    private static void addMove(Call mremap, Map<Integer, Set<Integer>> byAddress) {
        for (int i = 0; i < mremap.len(); i++) {
            bytesAt(byAddress, mremap.get(Arg.TO) + i).addAll(bytesAt(byAddress, mremap.va() + i));
        }
    }

    /**
     * Throws, and so skips the test, if one value for each page is too coarse. The kernel looks at data to find
     * zero-filled pages, and to find equal pages for KSM. With its single value, the model could decide differently.
     *
     * @param granulesMayDiffer whether the written granules of a page may hold different bytes
     */
    private static void requireOneValuePerPageSuffices(Program program, Set<Integer> bytes, boolean granulesMayDiffer)
            throws UnsupportedByModel {
        boolean usesKsm = program.calls().stream().anyMatch(call -> call.type() == CallType.KSM);
        if (granulesMayDiffer && (usesKsm || bytes.contains(0))) {
            throw new UnsupportedByModel("different data in the granules of a page");
        }
        // Two different bytes with the same model value would make KSM merge pages that differ.
        if (usesKsm && bytes.stream().map(CallPlans::dataValue).distinct().count() < bytes.size()) {
            throw new UnsupportedByModel("ksm with data above " + (CallPlans.DATA_VALUES - 1));
        }
    }

    private static Set<Integer> bytesAt(Map<Integer, Set<Integer>> byAddress, int va) {
        return byAddress.computeIfAbsent(va, absent -> new HashSet<>());
    }

    /**
     * Returns the byte that a test reads from a granule, or {@link RunOutcome#UNKNOWN}.
     *
     * @param value the model's value of the page, or {@link RunOutcome#NOTHING} if the read has faulted
     */
    String byteRead(String value, int va, int granule) {
        if (value.equals(RunOutcome.NOTHING)) {
            return value;
        }
        // Only the byte 0 has the model value 0. A granule that no call writes is 0 too.
        if (value.equals("0") || granuleRanges.stream().noneMatch(range -> range.contains(granule))) {
            return "0";
        }
        Set<Integer> reachable = usesFile ? bytes : bytesAt(bytesByAddress, va);
        List<Integer> candidates = reachable.stream()
                .filter(written -> CallPlans.dataValue(written) == Integer.parseInt(value))
                .toList();
        // If the writes cover different granules, the page's value may come from a write that missed this granule.
        boolean allWritesCoverSameGranules = granuleRanges.size() == 1 && !variesByGranule;
        return candidates.size() == 1 && allWritesCoverSameGranules
                ? candidates.get(0).toString()
                : RunOutcome.UNKNOWN;
    }
}
