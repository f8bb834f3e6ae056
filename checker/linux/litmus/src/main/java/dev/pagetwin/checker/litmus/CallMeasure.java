package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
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
 * A cost or a counter of one call in a litmus test, such as its page faults or the change in a vmstat counter. These
 * vary a lot between runs, and would split the rows of the outcome table. So a measure is part of an outcome only if
 * the test names it. Each constant has a regular expression for the names that it covers.
 */
public enum CallMeasure {
    FAULTS("faults"),
    COPIES("copies"),
    TLBI("tlbi"),
    LOCAL_TLBI("tlbi\\.local"),
    BROADCAST_TLBI("tlbi\\.broadcast"),
    INSTRUCTIONS("instructions"),
    VMSTAT("vmstat\\.\\w+"),
    SMAPS("smaps\\.\\w+"),
    THP("hugepages-(\\d+kB|cont|pmd)\\.\\w+");

    /** All measures, for an error message. */
    static final String NAMES =
            "faults, copies, tlbi, tlbi.local, tlbi.broadcast, instructions, vmstat.NAME, smaps.NAME, hugepages-SIZE.NAME";

    /**
     * The calls that have the measure {@code faults}. They are the process's own loads and stores, whose faults are CPU
     * aborts.
     */
    private static final Set<CallType> CPU_ACCESSES =
            EnumSet.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    /**
     * The calls that have the measure {@code copies}. If one of them changes a page's PFN, the only possible cause is
     * copy-on-write.
     */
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

    /** The measure with this name, such as {@code vmstat.pgfault}, or null. */
    public static @Nullable CallMeasure named(String name) {
        for (CallMeasure measure : values()) {
            if (measure.names.matcher(name).matches()) {
                return measure;
            }
        }
        return null;
    }

    /**
     * Throws {@link BadInput} unless this measure can be taken of a call.
     *
     * @param word the word of the test that names the measure
     * @param index the call's index in the program
     */
    void requireMeasurable(LitmusWord word, Program program, int index) {
        // The call must not be part of a race. A call with race=N races with the N calls after it.
        for (int first = 0; first <= index; first++) {
            int racingCalls = program.calls().get(first).get(Arg.RACE);
            word.rejectUnless(
                    racingCalls == 0 || first + racingCalls < index,
                    "a call outside the race, whose calls share their costs and counters");
        }
        CallType type = program.calls().get(index).type();
        word.rejectUnless(
                this != FAULTS || CPU_ACCESSES.contains(type),
                "a load or store of the process; vmstat.pgfault counts the faults of " + type.text());
        word.rejectUnless(
                this != COPIES || BREAKING_COW.contains(type), "a call that can copy on write, such as store");
        word.rejectUnless(this != SMAPS || type != CallType.EXIT, "a call after which the process exists");
    }

    /**
     * Returns an outcome without its measures. Any patch may change costs and counters, so they do not count as
     * behaviour.
     */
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
