package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The facts of one run, by call and name. A fact has a value for each page or granule, or one if all are equal. */
public record RunOutcome(List<Map<String, List<String>>> factsByCall) {
    public static final String RESULT = "result", SIGNAL = "signal";
    public static final String YES = "yes", NO = "no";

    /** The placeholder for a missing value: the data or tag of an access that faulted, or a fact that a call lacks. */
    public static final String NOTHING = "-";

    /** The value of a fact that the kernel does not report, or that the model cannot tell. */
    public static final String UNKNOWN = "unknown";

    public static final String ORDER = "order";

    /** The values of {@link #SIGNAL}, in the order of {@link Observation.Fault}. */
    public static final List<String> SIGNALS = List.of("none", "SIGSEGV", "SIGBUS", "SEGV_MTESERR", "error");

    /**
     * The facts that the call {@code observe} reports for a page: first the PTE's bits, then the pagemap entry's bits,
     * then the state of the physical page.
     */
    public static final List<String> PAGE_FACTS = List.of("""
            valid non-present user read-only young write cont sw-dirty special block
            present swapped file guard uffd-wp exclusive soft-dirty
            locked dirty writeback anon swapcache swapbacked head tail huge unevictable hwpoison thp zero mlocked
            mte-tagged resident mapcount node
            """.split("\\s+"));

    /** A real kernel reports these facts about a swap slot only if the test names at least one. */
    public static final String SAVED_TAGS = "saved-tags", SWAP_COUNT = "swap-count";

    static String signalName(Observation.Fault fault) {
        return SIGNALS.get(fault.ordinal());
    }

    /**
     * Omits measures, and {@code view=process} and {@code view=file}. Empty if the process is killed during the call.
     */
    public static List<String> factNamesShownBy(Call call) {
        if (call.has(Arg.KILL)) {
            return List.of();
        }
        List<String> names = new ArrayList<>(List.of(RESULT));
        // By default, observe reports the first, middle and last page, and with view=each every page.
        boolean observesEachPage = call.is(Arg.VIEW, "each");
        boolean observesSamplePages = call.type() == CallType.OBSERVE && !call.has(Arg.VIEW);
        if (call.type().isMemoryAccess()) {
            names.add(SIGNAL);
            fieldsReadBy(call).forEach(field -> names.add(Output.lowerCaseName(field)));
        } else if (observesEachPage || observesSamplePages) {
            names.addAll(PAGE_FACTS);
            names.addAll(List.of(SAVED_TAGS, SWAP_COUNT));
        }
        if (observesEachPage) {
            names.add(ORDER);
        }
        return names;
    }

    /** Calls are numbered from 0. The list is never empty. */
    public List<String> values(int call, String fact) {
        return factsByCall.get(call).getOrDefault(fact, List.of(NOTHING));
    }

    RunOutcome without(Set<Fact> facts) {
        List<Map<String, List<String>>> kept = new ArrayList<>();
        factsByCall.forEach(call -> kept.add(new LinkedHashMap<>(call)));
        facts.forEach(fact -> kept.get(fact.call()).remove(fact.name()));
        return new RunOutcome(kept);
    }

    boolean agreesWhereKnown(RunOutcome other) {
        return differencesFrom(other).isEmpty();
    }

    /** Empty if any of {@code others} agrees with this outcome, or if there are none. */
    public Set<Fact> differencesFromClosest(List<RunOutcome> others) {
        return others.stream()
                .map(this::differencesFrom)
                .min(Comparator.comparingInt(Set::size))
                .orElse(Set.of());
    }

    /** An unknown value matches any value, and a fact that only one outcome has is ignored. */
    private Set<Fact> differencesFrom(RunOutcome other) {
        Set<Fact> differences = new LinkedHashSet<>();
        for (Fact fact : Fact.allIn(List.of(this))) {
            if (!fact.isIn(other)) {
                continue;
            }
            int pages =
                    Math.max(fact.valuesIn(this).size(), fact.valuesIn(other).size());
            for (int page = 0; page < pages; page++) {
                String value = fact.valueIn(this, page);
                String otherValue = fact.valueIn(other, page);
                if (!value.equals(otherValue) && !value.equals(UNKNOWN) && !otherValue.equals(UNKNOWN)) {
                    differences.add(fact);
                }
            }
        }
        return differences;
    }

    private static List<Content.Field> fieldsReadBy(Call call) {
        return Stream.of(Content.Field.values()).filter(call.type()::reads).toList();
    }

    public static final class Facts {
        private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();

        public void add(String name, String value) {
            valuesByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
        }

        public void addAccess(Call call, Observation.Access page, int granule) {
            add(SIGNAL, signalName(page.fault()));
            boolean faulted = page.fault() != Observation.Fault.NONE;
            for (Content.Field field : fieldsReadBy(call)) {
                add(
                        Output.lowerCaseName(field),
                        faulted ? NOTHING : Integer.toString(page.content().get(field, granule)));
            }
        }

        public Map<String, List<String>> collapsed() {
            Map<String, List<String>> collapsed = new LinkedHashMap<>(valuesByName);
            collapsed.replaceAll((_, values) -> Set.copyOf(values).size() == 1 ? List.of(values.get(0)) : values);
            return collapsed;
        }
    }

    /**
     * The granules that the program writes, or else granule 0. A {@code read} checks the others too, but reports none.
     */
    public static int[] reportedGranules(Program program) {
        int[] granules = program.calls().stream()
                .filter(call -> call.type().takes(Arg.DATA) || call.type().takes(Arg.TAG))
                .flatMapToInt(
                        call -> IntStream.range(call.get(Arg.GRANULE), call.get(Arg.GRANULE) + call.get(Arg.GRANULES)))
                .distinct()
                .sorted()
                .toArray();
        return granules.length == 0 ? new int[] {0} : granules;
    }
}
