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
 * Turns the trace of a litmus test's run on a real kernel into a {@link RunOutcome}. A litmus test is a short program
 * of system calls and memory accesses, with assertions about what these calls see. The outcome holds the <em>facts</em>
 * of each call: named values such as its result, the data that it read, or the bits of a page's PTE.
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
     * As {@link #of(Program, Trace, List)}, but the caller supplies the facts about pages. {@code pages} takes the
     * number of a call, and returns one map of facts for each page that the call has observed.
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
        // A call has no facts if it did not finish, or if the test sends SIGKILL during it.
        if (completion == null || call.has(Arg.KILL)) {
            return Map.of();
        }
        RunOutcome.Facts facts = new RunOutcome.Facts();
        facts.add(RunOutcome.RESULT, Errno.text(completion.seen().result()));
        // A granule is the 16 bytes that share a tag. A call that reads whole pages names no granule, so its facts
        // cover the granules that the program writes.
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
        // With view=process or view=file, an "observe" call reports on the process's VMAs or on the mapped file.
        // Behaviour parses such a report into named values.
        if (call.is(Arg.VIEW, "process") || call.is(Arg.VIEW, "file")) {
            Behaviour.of(program.firstCalls(number), trace, number, /* startCounters= */ Map.of())
                    .values()
                    .forEach((observable, value) -> addObservable(facts, observable, value));
        }
        // A fact has a value for each page or granule. If these values are all equal, only one is kept.
        return facts.collapsed();
    }

    /**
     * Adds a named value as a fact. Names and values in a litmus test are single words, so the spaces must go. For
     * example, "VmLck in status" with the value "4 kB" becomes "VmLck-in-status" with "4kB".
     */
    private static void addObservable(RunOutcome.Facts facts, Observable observable, String value) {
        facts.add(
                observable.name().replace(' ', '-'), value.replace(" kB", "kB").replace(' ', '|'));
    }
}
