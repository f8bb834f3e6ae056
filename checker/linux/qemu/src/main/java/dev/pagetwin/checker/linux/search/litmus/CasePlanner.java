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
 * Queues the jobs for the <em>cases</em> of a litmus test, each of which is a short program of system calls. Most cases
 * run once. But a call can <em>sweep</em> an argument, which means that the case runs with many values of it. A first
 * job then finds out which values to use:
 *
 * <ul>
 *   <li>With {@code fail-nth=*}, the call's first allocation fails, then its second, and so on. An
 *       {@link InjectionCount} job finds how many failures can be injected.
 *   <li>With {@code delay=*}, a racing call preempts the call after a varying number of instructions. The race is
 *       rearranged into {@link Variant}s, so that each racing call is preempted in turn. For each variant, a
 *       {@link Profiling} job finds the promising delays.
 * </ul>
 *
 * @param notes receives the notes for the report on what is left out or not checked
 */
record CasePlanner(Capabilities kernel, LitmusJobQueue queue, Set<String> notes) {
    /** Queues the first jobs of a case. */
    void addCase(Litmus.Case testCase) {
        noteIfSlabDebuggingIsMeasured(testCase);
        boolean sweepsFailNth = testCase.sweptFailureCall() != Program.NO_CALL;
        if (sweepsFailNth) {
            queue.addPreparation(testCase, new InjectionCount(testCase.program(), testCase.sweptFailureCall()));
        } else {
            addProgram(testCase, testCase.program());
        }
    }

    /** Queues one program of a case: a single run or, with {@code delay=*}, the profiling of each variant. */
    void addProgram(Litmus.Case testCase, Program program) {
        boolean sweepsDelay = testCase.sweptDelayCall() != Program.NO_CALL;
        List<Variant> variants = sweepsDelay
                ? RaceVariants.allOf(program, testCase.sweptDelayCall(), kernel, notes)
                : List.of(Variant.asWritten(program));
        // A program is marked UNCHECKED if the specification cannot predict its results.
        boolean isBeyondSpecification =
                variants.stream().anyMatch(variant -> variant.program().uses(Arg.UNCHECKED));
        noteLimits(program, isBeyondSpecification);
        if (program.uses(Arg.RACE) && (isBeyondSpecification || sweepsDelay)) {
            // Also run the racing calls one after the other. A race may be unchecked, and is not compared with the
            // unpatched kernel. This run only looks for failures: the values that it observes are not shown.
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

    /** Adds a note if the case asks to see a count of instructions, and slab debugging inflates that count. */
    private void noteIfSlabDebuggingIsMeasured(Litmus.Case testCase) {
        boolean countsInstructions = testCase.facts().named().stream()
                .anyMatch(fact -> CallMeasure.named(fact.name()) == CallMeasure.INSTRUCTIONS);
        boolean hasSlabDebugging = kernel.countsSlabs();
        if (hasSlabDebugging && countsInstructions) {
            notes.add(
                    "instructions include slab debugging, which makes each allocation cost more; --append slub_debug=- turns it off, and the check for slab leaks with it");
        }
    }

    /**
     * Adds notes on what is not checked or not shown in a program.
     *
     * @param isBeyondSpecification whether the specification cannot predict the results of some variant of the program
     */
    private void noteLimits(Program program, boolean isBeyondSpecification) {
        if (isBeyondSpecification) {
            String scope =
                    program.uses(Arg.UNCHECKED) ? "this program" : "this race, only those of its calls in sequence";
            notes.add("unchecked: the specification does not judge the results, data and tags of " + scope);
        }
        // The call "observe" reads the kernel's counters if its view is one of these two.
        if (program.calls().stream().anyMatch(call -> call.is(Arg.VIEW, "system") || call.is(Arg.VIEW, "thp"))) {
            notes.add("left out: the counters that observe reads; ask for one as in show 2:vmstat.pswpin");
        }
    }
}
