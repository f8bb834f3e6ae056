package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The costs and counters of one call. They vary between runs and would make many rows, so an outcome has a measure only
 * if the test asks for it.
 */
public enum CallMeasure {
    FAULTS("faults"),
    /** The pages that the call has copied on write. */
    COPIES("copies"),
    /** TLB invalidation instructions. */
    TLBI("tlbi"),
    LOCAL_TLBI("tlbi\\.local"),
    BROADCAST_TLBI("tlbi\\.broadcast"),
    INSTRUCTIONS("instructions"),
    VMSTAT("vmstat\\.\\w+"),
    SMAPS("smaps\\.\\w+"),
    THP("hugepages-(\\d+kB|cont|pmd)\\.\\w+");

    static final String NAMES =
            "faults, copies, tlbi, tlbi.local, tlbi.broadcast, instructions, vmstat.NAME, smaps.NAME, hugepages-SIZE.NAME";

    /**
     * {@code faults} counts the faults that the CPU raises, so it applies only to the process's own loads and stores.
     */
    private static final Set<CallType> CPU_ACCESSES =
            EnumSet.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    /** {@code copies} counts the pages whose PFN has changed. In these calls, only copy-on-write can change one. */
    private static final Set<CallType> BREAKING_COW = EnumSet.of(
            CallType.STORE,
            CallType.STG,
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.MEM_WRITE,
            CallType.DIRECT_READ,
            CallType.DIRECT_WRITE,
            CallType.PTRACE_POKE,
            CallType.POPULATE_WRITE,
            CallType.MLOCK,
            CallType.MPROTECT,
            CallType.PIN);

    private final Pattern names;

    CallMeasure(String names) {
        this.names = Pattern.compile(names);
    }

    /** Whether the measure of this name is the change of a counter, which may fall. */
    static boolean canBeNegative(String name) {
        CallMeasure measure = named(name);
        return measure == VMSTAT || measure == SMAPS || measure == THP;
    }

    public static @Nullable CallMeasure named(String name) {
        for (CallMeasure measure : values()) {
            if (measure.names.matcher(name).matches()) {
                return measure;
            }
        }
        return null;
    }

    void requireMeasurable(LitmusWord word, Program program, int index) {
        // The call must not be part of a race. A call with race=N races with the N calls after it.
        for (int first = 0; first <= index; first++) {
            int racingCalls = program.calls().get(first).get(Arg.RACE);
            boolean isInThisRace = racingCalls != 0 && index <= first + racingCalls;
            word.rejectUnless(!isInThisRace, "a call outside the race, whose calls share their costs and counters");
        }
        CallType type = program.calls().get(index).type();
        if (this == FAULTS) {
            word.rejectUnless(
                    CPU_ACCESSES.contains(type),
                    "a load or store of the process; vmstat.pgfault counts the faults of " + type.text());
        } else if (this == COPIES) {
            word.rejectUnless(BREAKING_COW.contains(type), "a call that can copy on write, such as store");
        } else if (this == SMAPS) {
            word.rejectUnless(type != CallType.EXIT, "a call after which the process exists");
        }
    }

    /** For comparing two kernels: a patch may always change costs and counters. */
    static RunOutcome removeFrom(RunOutcome outcome) {
        List<Map<String, List<String>>> calls = new ArrayList<>();
        for (Map<String, List<String>> facts : outcome.factsByCall()) {
            Map<String, List<String>> kept = new LinkedHashMap<>(facts);
            kept.keySet().removeIf(name -> named(name) != null);
            calls.add(kept);
        }
        return new RunOutcome(calls);
    }
}
