package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * Turns the trace of a real kernel into the {@link RunOutcome} to a litmus test. A litmus test is a short program with
 * claims about what its calls see. The answer has the <em>facts</em> of each call: named values such as its result, the
 * data that it read, or the bits of a page's PTE.
 */
public final class KernelAnswer {
    private KernelAnswer() {}

    /** Collects the facts of the calls with these numbers, which count from 1. */
    public static RunOutcome of(Program program, Trace trace, List<Integer> numbers) {
        return of(
                program,
                trace,
                numbers,
                number -> ObservedPage.of(program, trace, number).stream()
                        .map(ObservedPage::facts)
                        .toList());
    }

    /**
     * As {@link #of(Program, Trace, List)}. {@code pages} gives the facts of each page that the call with a number has
     * observed.
     */
    public static RunOutcome of(
            Program program, Trace trace, List<Integer> numbers, IntFunction<List<Map<String, String>>> pages) {
        return new RunOutcome(numbers.stream()
                .map(number -> facts(program, trace, number, pages.apply(number)))
                .toList());
    }

    private static Map<String, List<String>> facts(
            Program program, Trace trace, int number, List<Map<String, String>> pages) {
        Call call = program.calls().get(number - 1);
        Trace.Completion completion = trace.completion(number);
        if (completion == null || call.has(Arg.KILL)) {
            return Map.of();
        }
        RunOutcome.Facts facts = new RunOutcome.Facts();
        facts.add(RunOutcome.RESULT, Errno.text(completion.seen().result()));
        int[] granules = call.type().takes(Arg.GRANULE)
                ? new int[] {call.get(Arg.GRANULE)}
                : RunOutcome.writtenGranules(program);
        for (Observation.Access page : completion.seen().pages()) {
            for (int granule : granules) {
                facts.addAccess(call, page, granule);
            }
        }
        List<String> names = RunOutcome.factNamesShownBy(call);
        for (Map<String, String> page : pages) {
            for (String name : names) {
                String value = page.get(name);
                if (value != null) {
                    facts.add(name, value);
                }
            }
        }
        if (call.is(Arg.VIEW, "process") || call.is(Arg.VIEW, "file")) {
            Behaviour.of(program.firstCalls(number), trace, number, Map.of())
                    .values()
                    .forEach((observable, value) -> addObservable(facts, observable, value));
        }
        return facts.collapsed();
    }

    /** Adds an observable without spaces, since a name and a value are one word each in a litmus test. */
    private static void addObservable(RunOutcome.Facts facts, Observable observable, String value) {
        facts.add(
                observable.name().replace(' ', '-'), value.replace(" kB", "kB").replace(' ', '|'));
    }
}
