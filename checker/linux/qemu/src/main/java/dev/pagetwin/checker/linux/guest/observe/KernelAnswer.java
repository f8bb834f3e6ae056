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

/** Turns the trace of a litmus test on a real kernel into a {@link RunOutcome}. */
public final class KernelAnswer {
    private KernelAnswer() {}

    /** The numbers of calls count from 1. */
    public static RunOutcome of(Program program, Trace trace, List<Integer> numbers) {
        return of(
                program,
                trace,
                numbers,
                number -> ObservedPage.of(program, trace, number).stream()
                        .map(ObservedPage::facts)
                        .toList());
    }

    /** {@code pages} takes the number of a call, and returns the facts of each page that it has observed. */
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
        // A call has no facts if it did not finish, or if the test sends SIGKILL during it.
        if (completion == null || call.has(Arg.KILL)) {
            return Map.of();
        }
        RunOutcome.Facts facts = new RunOutcome.Facts();
        facts.add(RunOutcome.RESULT, Errno.text(completion.seen().result()));
        // A call that reads whole pages names no granule, so its facts cover the granules that the program writes.
        int[] granules = call.type().takes(Arg.GRANULE)
                ? new int[] {call.get(Arg.GRANULE)}
                : RunOutcome.reportedGranules(program);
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
            Behaviour.of(program.firstCalls(number), trace, number, /* startCounters= */ Map.of())
                    .values()
                    .forEach((observable, value) -> addObservable(facts, observable, value));
        }
        return facts.collapsed();
    }

    /** Names and values in a litmus test are single words, so the spaces must go. */
    private static void addObservable(RunOutcome.Facts facts, Observable observable, String value) {
        facts.add(
                observable.name().replace(' ', '-'), value.replace(" kB", "kB").replace(' ', '|'));
    }
}
