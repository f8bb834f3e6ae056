package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The outcome of one run of a litmus test: what its calls have shown. It has costs and counters only if the test asks.
 *
 * @param calls the facts of each call, by name. A fact has a value for each page or granule, or one if all are equal.
 */
public record Answer(List<Map<String, List<String>>> calls) {
    /** The names of the facts for what a call returns, and for the signal that an access gets. */
    public static final String RESULT = "result", SIGNAL = "signal";

    /** The values of a fact that is one bit. */
    public static final String YES = "yes", NO = "no";

    /** The data or tag of an access that has faulted, and a fact that a call does not have. */
    public static final String NOTHING = "-";

    /** The value of a fact that this kernel does not report. */
    public static final String UNKNOWN = "unknown";

    /** The name of the fact for the order of a page's folio. */
    public static final String ORDER = "order";

    /** The values of {@link #SIGNAL}, in the order of {@link Observation.Fault}. */
    public static final List<String> SIGNALS = List.of("none", "SIGSEGV", "SIGBUS", "SEGV_MTESERR", "error");

    /** Collects the facts of the calls with these numbers, which count from 1. */
    public static Answer of(Program program, Trace trace, List<Integer> numbers) {
        return new Answer(
                numbers.stream().map(number -> facts(program, trace, number)).toList());
    }

    /** The facts that a call always has. */
    public static List<String> names(Call call) {
        List<String> names = new ArrayList<>(List.of(RESULT));
        if (call.type().access()) {
            names.add(SIGNAL);
            fields(call).forEach(field -> names.add(Output.lower(field)));
        } else if (!PageState.reported(call).isEmpty()) {
            names.addAll(PageState.EMPTY.facts().keySet());
        }
        if (call.is(Arg.VIEW, "each")) {
            names.add(ORDER);
        }
        return call.has(Arg.KILL) ? List.of() : names;
    }

    /** Returns the values of a fact of a call, which is counted from 0. The list is never empty. */
    public List<String> values(int call, String fact) {
        return calls.get(call).getOrDefault(fact, List.of(NOTHING));
    }

    private static List<Content.Field> fields(Call call) {
        return Stream.of(Content.Field.values())
                .filter(CallTable.row(call.type())::reads)
                .toList();
    }

    private static Map<String, List<String>> facts(Program program, Trace trace, int number) {
        Call call = program.calls().get(number - 1);
        Trace.Completion completion = trace.completion(number);
        if (completion == null || call.has(Arg.KILL)) {
            return Map.of();
        }
        Facts facts = new Facts();
        facts.add(RESULT, Errno.text(completion.seen().result()));
        int[] granules = call.type().takes(Arg.GRANULE) ? new int[] {call.get(Arg.GRANULE)} : writtenGranules(program);
        for (Observation.Access page : completion.seen().pages()) {
            for (int granule : granules) {
                facts.addAccess(call, page, granule);
            }
        }
        for (PageState page : new LinkedHashSet<>(PageState.of(program, trace, number))) {
            page.facts().forEach(facts::add);
        }
        if (call.is(Arg.VIEW, "each")) {
            PageState.folioOrders(call, trace, number).forEach(order -> facts.add(ORDER, order));
        }
        if (call.is(Arg.VIEW, "process") || call.is(Arg.VIEW, "file")) {
            Behaviour.of(program.first(number), trace, number, Map.of())
                    .values()
                    .forEach(facts::addObservable);
        }
        return facts.collapsed();
    }

    /** Collects the facts of one call. */
    private static final class Facts {
        private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();

        void add(String name, String value) {
            valuesByName.computeIfAbsent(name, absent -> new ArrayList<>()).add(value);
        }

        void addAccess(Call call, Observation.Access page, int granule) {
            add(SIGNAL, SIGNALS.get(page.fault().ordinal()));
            boolean faulted = page.fault() != Observation.Fault.NONE;
            for (Content.Field field : fields(call)) {
                add(
                        Output.lower(field),
                        faulted ? NOTHING : Integer.toString(page.content().get(field, granule)));
            }
        }

        /** Adds an observable without spaces, since a name and a value are one word each in a litmus test. */
        void addObservable(Observable observable, String value) {
            add(observable.name().replace(' ', '-'), value.replace(" kB", "kB").replace(' ', '|'));
        }

        /** Returns the facts, with a single value for each whose values are all equal. */
        Map<String, List<String>> collapsed() {
            valuesByName.replaceAll((name, values) -> Set.copyOf(values).size() == 1 ? List.of(values.get(0)) : values);
            return valuesByName;
        }
    }

    /** The granules that a {@code read} shows. The specification checks the others. */
    private static int[] writtenGranules(Program program) {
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
