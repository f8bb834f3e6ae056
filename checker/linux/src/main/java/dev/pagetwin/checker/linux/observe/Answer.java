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
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The outcome of one run of a litmus test: all that its calls have shown, and no time, address or counter.
 *
 * @param calls for each, its facts by name. A fact has a value for each page or granule, or one if all are equal.
 */
public record Answer(List<Map<String, List<String>>> calls) {
    public static final String RESULT = "result", SIGNAL = "signal", YES = "yes", NO = "no";

    /** The data or tag of an access that has faulted, and a fact that a call does not have. */
    public static final String NOTHING = "-";

    /** In the order of {@link Observation.Fault}. */
    public static final List<String> SIGNALS = List.of("none", "SIGSEGV", "SIGBUS", "SEGV_MTESERR", "error");

    /** Of some calls of a program, by their numbers from 1. */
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
        return call.has(Arg.KILL) ? List.of() : names;
    }

    /** Of a call, counted from 0. Never empty. */
    public List<String> values(int call, String fact) {
        return calls.get(call).getOrDefault(fact, List.of(NOTHING));
    }

    /** All facts but some, by names such as {@code 0:result}. */
    public Map<String, List<String>> without(Set<String> names) {
        Map<String, List<String>> all = new LinkedHashMap<>();
        IntStream.range(0, calls.size())
                .forEach(call -> calls.get(call).forEach((fact, values) -> all.put(call + ":" + fact, values)));
        all.keySet().removeAll(names);
        return all;
    }

    private static List<Content.Field> fields(Call call) {
        return Stream.of(Content.Field.values())
                .filter(CallTable.row(call.type())::reads)
                .toList();
    }

    private static Map<String, List<String>> facts(Program program, Trace trace, int number) {
        Map<String, List<String>> facts = new LinkedHashMap<>();
        BiConsumer<String, String> add = (name, value) ->
                facts.computeIfAbsent(name, any -> new ArrayList<>()).add(value);
        Call call = program.calls().get(number - 1);
        Trace.Completion done = trace.completion(number);
        if (done == null || call.has(Arg.KILL)) {
            return facts;
        }
        add.accept(RESULT, Errno.text(done.seen().result()));
        List<Content.Field> fields = fields(call);
        int[] granules = !call.type().takes(Arg.GRANULE) ? written(program) : new int[] {call.get(Arg.GRANULE)};
        for (Observation.Access page : done.seen().pages()) {
            for (int granule : granules) {
                add.accept(SIGNAL, SIGNALS.get(page.fault().ordinal()));
                fields.forEach(field -> add.accept(
                        Output.lower(field),
                        page.fault() == Observation.Fault.NONE
                                ? Integer.toString(page.content().get(field, granule))
                                : NOTHING));
            }
        }
        PageState.of(program, trace, number).stream()
                .distinct()
                .forEach(page -> page.facts().forEach(add));
        if (call.is(Arg.VIEW, "process") || call.is(Arg.VIEW, "file")) {
            Behaviour.of(program.first(number), trace, number, Map.of())
                    .values()
                    .forEach((one, value) -> add.accept(
                            one.name().replace(' ', '-'),
                            value.replace(" kB", "kB").replace(' ', '|')));
        }
        facts.replaceAll((name, values) ->
                Collections.frequency(values, values.get(0)) == values.size() ? List.of(values.get(0)) : values);
        return facts;
    }

    /** The granules that a {@code read} shows. The specification checks the others. */
    private static int[] written(Program program) {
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
