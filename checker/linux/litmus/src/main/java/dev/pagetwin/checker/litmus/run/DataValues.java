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
 * Translates the model's one value for a page ({@link CallPlans#dataValue}) back into the byte that the program wrote.
 * It is unknown unless exactly one byte that can have reached the address has that value.
 */
final class DataValues {
    private record GranuleRange(int first, int end) {
        boolean contains(int granule) {
            return first <= granule && granule < end;
        }
    }

    private final Set<Integer> allBytes = new HashSet<>();

    /** For each address, the bytes that are written to it or that mremap moves to it. */
    private final Map<Integer, Set<Integer>> bytesByAddress = new HashMap<>();

    private final Set<GranuleRange> granuleRanges = new HashSet<>();

    private final boolean variesByGranule;

    /** Through the file, data can reach any address. */
    private final boolean usesFile;

    private DataValues(Program program) {
        variesByGranule = program.calls().stream().anyMatch(DataValues::writesDifferentBytesToGranules);
        usesFile = program.uses(Arg.MAP); // some mmap has a map= other than the default, "anon"
    }

    /** Throws, and so skips the test, if one value for each page is too coarse. */
    static DataValues of(Program program) throws UnsupportedByModel {
        DataValues data = new DataValues(program);
        data.addCalls(program);
        if (program.uses(Arg.RACE)) {
            // In a race, a store may run before an earlier mremap, which then moves its bytes. Hence a second pass.
            data.addCalls(program);
        }
        data.requireOneValuePerPageSuffices(program);
        return data;
    }

    /**
     * {@code modelValue} is {@link RunOutcome#NOTHING} if the read has faulted. The result may be
     * {@link RunOutcome#UNKNOWN}.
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

    private Set<Integer> bytesAt(int va) {
        return bytesByAddress.computeIfAbsent(va, _ -> new HashSet<>());
    }

    /** The kernel finds zero pages and KSM's duplicates by data. Throws if the model could decide otherwise. */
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
