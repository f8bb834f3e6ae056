package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.model.litmus.Answer;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Program;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/** Reads the facts of a litmus test from the trace of a kernel. */
public final class KernelAnswer {
    private KernelAnswer() {}

    /** Collects the facts of the calls with these numbers, which count from 1. */
    public static Answer of(Program program, Trace trace, List<Integer> numbers) {
        return new Answer(
                numbers.stream().map(number -> facts(program, trace, number)).toList());
    }

    private static Map<String, List<String>> facts(Program program, Trace trace, int number) {
        Call call = program.calls().get(number - 1);
        Trace.Completion completion = trace.completion(number);
        if (completion == null || call.has(Arg.KILL)) {
            return Map.of();
        }
        Answer.Facts facts = new Answer.Facts();
        facts.add(Answer.RESULT, Errno.text(completion.seen().result()));
        int[] granules =
                call.type().takes(Arg.GRANULE) ? new int[] {call.get(Arg.GRANULE)} : Answer.writtenGranules(program);
        for (Observation.Access page : completion.seen().pages()) {
            for (int granule : granules) {
                facts.addAccess(call, page, granule);
            }
        }
        for (PageState page : new LinkedHashSet<>(PageState.of(program, trace, number))) {
            page.facts().forEach(facts::add);
        }
        if (call.is(Arg.VIEW, "each")) {
            PageState.folioOrders(call, trace, number).forEach(order -> facts.add(Answer.ORDER, order));
        }
        if (call.is(Arg.VIEW, "process") || call.is(Arg.VIEW, "file")) {
            Behaviour.of(program.first(number), trace, number, Map.of())
                    .values()
                    .forEach((observable, value) -> addObservable(facts, observable, value));
        }
        return facts.collapsed();
    }

    /** Adds an observable without spaces, since a name and a value are one word each in a litmus test. */
    private static void addObservable(Answer.Facts facts, Observable observable, String value) {
        facts.add(
                observable.name().replace(' ', '-'), value.replace(" kB", "kB").replace(' ', '|'));
    }
}
