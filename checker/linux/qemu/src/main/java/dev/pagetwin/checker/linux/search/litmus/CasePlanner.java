package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Set;

/**
 * Queues the jobs for the cases of a litmus test. For {@code fail-nth=*} or {@code delay=*}, an {@link InjectionCount}
 * or a {@link Profiling} first finds the values to try.
 */
record CasePlanner(Capabilities kernel, LitmusJobQueue queue, Set<String> notes) {
    void addCase(Litmus.Case testCase) {
        noteIfSlabDebuggingIsMeasured(testCase);
        boolean sweepsFailNth = testCase.sweptFailureCall() != Program.NO_CALL;
        if (sweepsFailNth) {
            queue.addPreparation(testCase, new InjectionCount(testCase.program(), testCase.sweptFailureCall()));
        } else {
            addProgram(testCase, testCase.program());
        }
    }

    void addProgram(Litmus.Case testCase, Program program) {
        boolean sweepsDelay = testCase.sweptDelayCall() != Program.NO_CALL;
        List<Variant> variants = sweepsDelay
                ? RaceVariants.allOf(program, testCase.sweptDelayCall(), kernel, notes)
                : List.of(Variant.asWritten(program));
        boolean isBeyondSpecification =
                variants.stream().anyMatch(variant -> variant.program().uses(Arg.UNCHECKED));
        noteLimits(program, isBeyondSpecification);
        if (program.uses(Arg.RACE) && (isBeyondSpecification || sweepsDelay)) {
            // A race may be unchecked, and is not compared with the base. So also run its calls one after the other,
            // only to look for failures.
            queue.addSingleRun(testCase, Variant.withoutOutcome(program));
        }
        for (Variant variant : variants) {
            if (sweepsDelay) {
                queue.addPreparation(testCase, new Profiling(variant));
            } else {
                queue.addSingleRun(testCase, variant);
            }
        }
    }

    private void noteIfSlabDebuggingIsMeasured(Litmus.Case testCase) {
        boolean countsInstructions = testCase.facts().named().stream()
                .anyMatch(fact -> CallMeasure.named(fact.name()) == CallMeasure.INSTRUCTIONS);
        boolean hasSlabDebugging = kernel.countsSlabs();
        if (hasSlabDebugging && countsInstructions) {
            notes.add(
                    "instructions include slab debugging, which makes each allocation cost more; --append slub_debug=- turns it off, and the check for slab leaks with it");
        }
    }

    private void noteLimits(Program program, boolean isBeyondSpecification) {
        if (isBeyondSpecification) {
            String scope =
                    program.uses(Arg.UNCHECKED) ? "this program" : "this race, only those of its calls in sequence";
            notes.add("unchecked: the specification does not judge the results, data and tags of " + scope);
        }
        if (program.calls().stream().anyMatch(call -> call.is(Arg.VIEW, "system") || call.is(Arg.VIEW, "thp"))) {
            notes.add("left out: the counters that observe reads; ask for one as in show 2:vmstat.pswpin");
        }
    }
}
