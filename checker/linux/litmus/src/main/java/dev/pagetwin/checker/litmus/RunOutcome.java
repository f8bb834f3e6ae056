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

/**
 * The outcome of one run of a litmus test, which is a short program of system calls and memory accesses. The outcome
 * consists of the facts that these calls have shown. A {@link Fact} is a named value, such as {@code result=0} or
 * {@code tag=5}. Costs and counters ({@link CallMeasure}) are among the facts only if the test asks for them.
 *
 * @param factsByCall for each call, a map from the name of a fact to its values. A fact has one value for each page or
 *     granule (the 16 bytes that share a tag), or a single value if all are equal
 */
public record RunOutcome(List<Map<String, List<String>>> factsByCall) {
    /** The names of the facts for what a call returns, and for the signal that an access gets. */
    public static final String RESULT = "result", SIGNAL = "signal";

    /** The values of a boolean fact. */
    public static final String YES = "yes", NO = "no";

    /** The placeholder for a missing value: the data or tag of an access that faulted, or a fact that a call lacks. */
    public static final String NOTHING = "-";

    /** The value of a fact that the kernel does not report, or that the model cannot tell. */
    public static final String UNKNOWN = "unknown";

    /** The name of the fact for the order of a page's folio. */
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

    /**
     * The names of the facts about a page's swap slot. A real kernel reports them only if the test names at least one.
     */
    public static final String SAVED_TAGS = "saved-tags", SWAP_COUNT = "swap-count";

    /** The value of {@link #SIGNAL} for an access that ends in this way. */
    static String signalName(Observation.Fault fault) {
        return SIGNALS.get(fault.ordinal());
    }

    /**
     * The names of the facts that a call can report, apart from costs, counters, and the facts of {@code observe}
     * with {@code view=process} or {@code view=file}. Empty if the process is killed during the call.
     */
    public static List<String> factNamesShownBy(Call call) {
        if (call.has(Arg.KILL)) {
            return List.of();
        }
        List<String> names = new ArrayList<>(List.of(RESULT));
        // By default, an observe call reports three samples: the first, middle and last page of its range. With
        // view=each it reports every page. Its other views report on the process, the system or the file.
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

    /** Returns the values that a call has for a fact. Calls are numbered from 0. The list is never empty. */
    public List<String> values(int call, String fact) {
        return factsByCall.get(call).getOrDefault(fact, List.of(NOTHING));
    }

    /** Returns this outcome with the given facts removed. */
    RunOutcome without(Set<Fact> facts) {
        List<Map<String, List<String>>> kept = new ArrayList<>();
        factsByCall.forEach(call -> kept.add(new LinkedHashMap<>(call)));
        facts.forEach(fact -> kept.get(fact.call()).remove(fact.name()));
        return new RunOutcome(kept);
    }

    /** Whether two outcomes have the same value wherever both know a fact. */
    boolean agreesWhereKnown(RunOutcome other) {
        return differencesFrom(other).isEmpty();
    }

    /**
     * Finds the most similar of the other outcomes, and returns the facts in which the two differ. The result is empty
     * if any of the other outcomes agrees with this outcome, or if {@code others} is empty.
     */
    public Set<Fact> differencesFromClosest(List<RunOutcome> others) {
        return others.stream()
                .map(this::differencesFrom)
                .min(Comparator.comparingInt(Set::size))
                .orElse(Set.of());
    }

    /**
     * The facts for which the two outcomes have different values on some page. An unknown value matches any value, and
     * a fact that only one outcome has is ignored.
     */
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

    /** What the call reads: a granule's data, its tag, both or neither. */
    private static List<Content.Field> fieldsReadBy(Call call) {
        return Stream.of(Content.Field.values()).filter(call.type()::reads).toList();
    }

    /** Collects the facts of one call. */
    public static final class Facts {
        private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();

        public void add(String name, String value) {
            valuesByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
        }

        /** Adds what an access to one granule has shown: its signal, and the data or tag that it has read. */
        public void addAccess(Call call, Observation.Access page, int granule) {
            add(SIGNAL, signalName(page.fault()));
            boolean faulted = page.fault() != Observation.Fault.NONE;
            for (Content.Field field : fieldsReadBy(call)) {
                add(
                        Output.lowerCaseName(field),
                        faulted ? NOTHING : Integer.toString(page.content().get(field, granule)));
            }
        }

        /** Returns the facts. If all values of a fact are equal, they are reduced to a single value. */
        public Map<String, List<String>> collapsed() {
            Map<String, List<String>> collapsed = new LinkedHashMap<>(valuesByName);
            collapsed.replaceAll((_, values) -> Set.copyOf(values).size() == 1 ? List.of(values.get(0)) : values);
            return collapsed;
        }
    }

    /**
     * The granules of a page whose data and tags go into an outcome. These are the granules that the program writes, or
     * granule 0 if it writes none. A {@code read} call checks the other granules too, but does not report them.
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
