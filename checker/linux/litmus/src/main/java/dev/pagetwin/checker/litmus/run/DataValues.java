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
 * <p>A program can fill any granule (16 bytes of a page) with any byte. The model keeps just one value from 0 to 15 for
 * a whole page ({@link CallPlans#dataValue}). The bytes 0 to 15 stay as they are. Larger bytes start again at 1: 16
 * becomes 1, 17 becomes 2, and so on.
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
    private final Set<Integer> allBytes = new HashSet<>();

    /** For each address, the bytes that are written to it or that mremap moves to it. */
    private final Map<Integer, Set<Integer>> bytesByAddress = new HashMap<>();

    /** The distinct ranges of granules that the program's writes cover within a page. */
    private final Set<GranuleRange> granuleRanges = new HashSet<>();

    /** Whether some call gives the granules of a page different bytes. */
    private final boolean variesByGranule;

    /** Whether the program may map its file. Data can then reach any address through the file. */
    private final boolean usesFile;

    private DataValues(Program program) {
        variesByGranule = program.calls().stream().anyMatch(DataValues::writesDifferentBytesToGranules);
        usesFile = program.uses(Arg.MAP); // some mmap has a map= other than the default, "anon"
    }

    /** Collects the writes of a program. Throws, and so skips the test, if one value for each page is too coarse. */
    static DataValues of(Program program) throws UnsupportedByModel {
        DataValues data = new DataValues(program);
        data.addCalls(program);
        if (program.uses(Arg.RACE)) {
            // In a race, a store that is listed after an mremap may run before it. The mremap then moves the stored
            // bytes too. A second pass over the calls accounts for that.
            data.addCalls(program);
        }
        data.requireOneValuePerPageSuffices(program);
        return data;
    }

    /**
     * Returns the byte that a test reads from a granule, or {@link RunOutcome#UNKNOWN}.
     *
     * @param modelValue the model's value of the page, or {@link RunOutcome#NOTHING} if the read has faulted
     */
    String byteRead(String modelValue, int va, int granule) {
        if (modelValue.equals(RunOutcome.NOTHING)) {
            return modelValue;
        }
        // Only the byte 0 has the model value 0. A granule that no call writes is 0 too.
        if (modelValue.equals("0") || granuleRanges.stream().noneMatch(range -> range.contains(granule))) {
            return "0";
        }
        if (granulesMayDiffer()) {
            // The page's value may come from a write to another granule.
            return RunOutcome.UNKNOWN;
        }
        Set<Integer> bytesThatCanBeHere = usesFile ? allBytes : bytesAt(va);
        List<Integer> candidates = bytesThatCanBeHere.stream()
                .filter(written -> CallPlans.dataValue(written) == Integer.parseInt(modelValue))
                .toList();
        return candidates.size() == 1 ? candidates.get(0).toString() : RunOutcome.UNKNOWN;
    }

    /** Whether the written granules of a page may hold different bytes. */
    private boolean granulesMayDiffer() {
        return variesByGranule || granuleRanges.size() > 1;
    }

    private static boolean writesDifferentBytesToGranules(Call call) {
        return writesData(call) && call.is(Arg.VARY, "by-granule") && call.get(Arg.GRANULES) != 1;
    }

    private static boolean writesData(Call call) {
        return call.type().takes(Arg.DATA);
    }

    private void addCalls(Program program) {
        for (Call call : program.calls()) {
            if (writesData(call)) {
                addWrite(call);
            }
            if (call.type() == CallType.MREMAP) {
                addMremap(call);
            }
        }
    }

    private void addWrite(Call write) {
        int firstGranule = write.get(Arg.GRANULE);
        for (int page = 0; page < write.len(); page++) {
            int written = write.valueWritten(page, firstGranule);
            allBytes.add(written);
            bytesAt(write.va() + page).add(written);
            granuleRanges.add(new GranuleRange(firstGranule, firstGranule + write.get(Arg.GRANULES)));
        }
    }

    private void addMremap(Call mremap) {
        for (int page = 0; page < mremap.len(); page++) {
            bytesAt(mremap.get(Arg.TO) + page).addAll(bytesAt(mremap.va() + page));
        }
    }

    /** The set of an address in {@link #bytesByAddress}, which is created on first use. */
    private Set<Integer> bytesAt(int va) {
        return bytesByAddress.computeIfAbsent(va, _ -> new HashSet<>());
    }

    /**
     * The kernel looks at data to find zero-filled pages, and to find equal pages for KSM. This method throws if the
     * model, with its single value for a page, could decide differently.
     */
    private void requireOneValuePerPageSuffices(Program program) throws UnsupportedByModel {
        boolean usesKsm = program.calls().stream().anyMatch(call -> call.type() == CallType.KSM);
        // A write of 0 to one granule would make the model take the whole page for zero-filled.
        boolean writesZero = allBytes.contains(0);
        if (granulesMayDiffer() && (usesKsm || writesZero)) {
            throw new UnsupportedByModel("different data in the granules of a page");
        }
        // Two different bytes with the same model value would make KSM merge pages that differ.
        if (usesKsm && allBytes.stream().map(CallPlans::dataValue).distinct().count() < allBytes.size()) {
            throw new UnsupportedByModel("ksm with data above " + (CallPlans.DATA_VALUES - 1));
        }
    }
}
