package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.Answer;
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
 * Translates the model's data back into a test's. A page of the model has one of 16 values, and a test writes any byte
 * to any granule. So the value stands for the granules that the test writes, and for the one byte of its kind that can
 * reach the address.
 */
final class DataValues {
    private final Set<Integer> bytes = new HashSet<>();
    private final Map<Integer, Set<Integer>> bytesByAddress = new HashMap<>();
    private final Set<List<Integer>> granuleRanges = new HashSet<>();

    /** Whether some call gives the granules of a page different bytes. */
    private final boolean varies;

    /** Whether data can reach another address through the file. */
    private final boolean shares;

    DataValues(Program program) throws ModelLacks {
        varies = program.calls().stream()
                .anyMatch(call ->
                        call.type().takes(Arg.DATA) && call.is(Arg.VARY, "by-granule") && call.has(Arg.GRANULES));
        shares = program.uses(Arg.MAP);
        // A store that is written after a racing mremap can still come before it.
        int passes = program.uses(Arg.RACE) ? 2 : 1;
        for (int pass = 0; pass < passes; pass++) {
            for (Call call : program.calls()) {
                for (int i = 0; call.type().takes(Arg.DATA) && i < call.len(); i++) {
                    int written = call.written(i, call.get(Arg.GRANULE));
                    bytes.add(written);
                    at(bytesByAddress, call.va() + i).add(written);
                    granuleRanges.add(List.of(call.get(Arg.GRANULE), call.get(Arg.GRANULE) + call.get(Arg.GRANULES)));
                }
                for (int i = 0; call.type() == CallType.MREMAP && i < call.len(); i++) {
                    at(bytesByAddress, call.get(Arg.TO) + i).addAll(at(bytesByAddress, call.va() + i));
                }
            }
        }
        // The kernel looks at data too: for zero-filled pages, and for equal ones.
        boolean uneven = varies || granuleRanges.size() > 1;
        boolean merges = program.calls().stream().anyMatch(call -> call.type() == CallType.KSM);
        if (uneven && (merges || bytes.contains(0))) {
            throw new ModelLacks("different data in the granules of a page");
        }
        if (merges && bytes.stream().map(CallPlans::dataValue).distinct().count() < bytes.size()) {
            throw new ModelLacks("ksm with data above " + (CallPlans.DATA_VALUES - 1));
        }
    }

    private static Set<Integer> at(Map<Integer, Set<Integer>> byAddress, int va) {
        return byAddress.computeIfAbsent(va, absent -> new HashSet<>());
    }

    /** The fact {@code data} of a granule whose page has this value in the model. */
    String fact(String value, int va, int granule) {
        if (value.equals(Answer.NOTHING)) {
            return value;
        }
        if (value.equals("0")
                || granuleRanges.stream().noneMatch(range -> range.get(0) <= granule && granule < range.get(1))) {
            return "0";
        }
        List<Integer> candidates = (shares ? bytes : at(bytesByAddress, va))
                .stream()
                        .filter(written -> CallPlans.dataValue(written) == Integer.parseInt(value))
                        .toList();
        return candidates.size() == 1 && granuleRanges.size() == 1 && !varies
                ? candidates.get(0).toString()
                : Answer.UNKNOWN;
    }
}
