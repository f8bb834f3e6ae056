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
 * Translates the model's page data back into the byte that a litmus test has written.
 *
 * <p>A test can write any byte to any granule. A page of the model holds just one of 16 values
 * ({@link CallPlans#dataValue}), so the translation loses information. This class looks at all writes of the program.
 * It finds the written bytes that map to the model's value and that can have reached the address. If there is exactly
 * one, that byte is the answer. Otherwise the data is reported as unknown.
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

    private final Set<GranuleRange> granuleRanges = new HashSet<>();

    /** Whether some call gives the granules of a page different bytes. */
    private final boolean variesByGranule;

    /** Whether data can reach another address through the file. */
    private final boolean usesFile;

    DataValues(Program program) throws UnsupportedByModel {
        variesByGranule = program.calls().stream()
                .anyMatch(call ->
                        call.type().takes(Arg.DATA) && call.is(Arg.VARY, "by-granule") && call.has(Arg.GRANULES));
        usesFile = program.uses(Arg.MAP);
        // In a race, a store that the test lists after an mremap may run before that mremap. The second pass moves its
        // bytes too.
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
        boolean hasUnevenPages = variesByGranule || granuleRanges.size() > 1;
        requireOneValuePerPageSuffices(program, bytes, hasUnevenPages);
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
     * The kernel also looks at data, to find zero-filled and equal pages. This method throws, and so skips the
     * test, if the model's single value per page could give another answer than the real bytes.
     */
    private static void requireOneValuePerPageSuffices(Program program, Set<Integer> bytes, boolean hasUnevenPages)
            throws UnsupportedByModel {
        boolean usesKsm = program.calls().stream().anyMatch(call -> call.type() == CallType.KSM);
        if (hasUnevenPages && (usesKsm || bytes.contains(0))) {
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
     * @param value the model's value of the page
     */
    String fact(String value, int va, int granule) {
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
        boolean allWritesCoverSameGranules = granuleRanges.size() == 1 && !variesByGranule;
        return candidates.size() == 1 && allWritesCoverSameGranules
                ? candidates.get(0).toString()
                : RunOutcome.UNKNOWN;
    }
}
