package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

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
                ? variantsOfRace(program, testCase.sweptDelayCall(), kernel, notes)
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

    /**
     * Rearranges a race so that each of its calls is preempted in turn. If B and C preempt A, the other variants let A
     * preempt B, or C. Each variant drains the LRU batches before the race. A race on one CPU gets variants for two as
     * well, if possible. {@code notes} gets those that cannot run.
     */
    private static List<Variant> variantsOfRace(Program program, int first, Capabilities kernel, Set<String> notes) {
        // race=N on a call means that it races against the N calls that follow it.
        int otherRacingCalls = program.calls().get(first).get(Arg.RACE);
        int minCpus = program.setup().get(Arg.CPUS);
        int maxCpus = minCpus;
        if (otherRacingCalls > 0 && kernel.has(Feature.TWO_CPUS)) {
            maxCpus = 2;
        } else if (otherRacingCalls > 0) {
            notes.add("left out: " + Feature.TWO_CPUS + ": " + kernel.missing().get(Feature.TWO_CPUS));
        }
        List<Variant> variants = new ArrayList<>();
        for (int cpus = minCpus; cpus <= maxCpus; cpus++) {
            for (int preempted = first; preempted <= first + otherRacingCalls; preempted++) {
                Variant variant = of(program, first, preempted, cpus, kernel);
                if (variant == null) {
                    String call = program.calls().get(preempted).type().text();
                    notes.add("left out: preempting " + call + ", which the executor cannot do in this race");
                } else {
                    variants.add(variant);
                }
            }
        }
        return variants;
    }

    /**
     * {@code first} and {@code preempted} are indices in {@code written}. Null if the executor cannot run the variant.
     */
    private static @Nullable Variant of(Program written, int first, int preempted, int cpus, Capabilities kernel) {
        List<Call> calls = new ArrayList<>(written.calls());
        if (preempted != first) {
            letFirstCallPreempt(calls, first, preempted);
        }
        calls.add(first, drainLruBatches(written, calls.get(first).mm(), kernel));

        // After a snapshot, the executor can run a race only if it has run one before, such as this dummy.
        List<Call> prologue = written.uses(Arg.RACE) ? Race.FIRST_RACE : List.of();
        Call setup = written.setup().with(Arg.CPUS, cpus);
        Program program = Variant.runnableFormOrNull(new Program(setup, prologue).followedBy(calls));
        if (program == null) {
            return null;
        }

        List<Integer> callNumbers = IntStream.range(0, written.calls().size())
                .mapToObj(index -> prologue.size() + newIndexOf(index, first, preempted) + 1)
                .toList();
        return new Variant(program, callNumbers, /* sweptDelayCall= */ callNumbers.get(preempted) - 1);
    }

    /** Moves A behind the call that it is to preempt: A B C becomes B A C, or B C A. */
    private static void letFirstCallPreempt(List<Call> calls, int first, int preempted) {
        Call victim = calls.get(preempted).with(Arg.RACE, 1).with(Arg.RESUME, 0).with(Arg.RESUME_FLUSH, 0);
        calls.set(preempted, victim);
        Call preempting = calls.remove(first).with(Arg.RACE, 0).with(Arg.DELAY, 0);
        calls.add(preempted, preempting);
    }

    private static int newIndexOf(int index, int first, int preempted) {
        if (index < first) {
            return index;
        }
        int drainCalls = 1;
        if (index == first) {
            return drainCalls + preempted;
        }
        boolean nowPrecedesFirst = index <= preempted;
        return drainCalls + (nowPrecedesFirst ? index - 1 : index);
    }

    /**
     * Reclaim and migration do not see the pages in LRU batches. move_pages() drains them even for an unmapped page,
     * and so does a read of the system's counters.
     */
    private static Call drainLruBatches(Program program, int mm, Capabilities kernel) {
        int lastPage = program.setup().get(Arg.PAGES) - 1;
        Call migrate = Call.of(CallType.MIGRATE).with(Arg.VA, lastPage);
        // A mapping with Arg.WIDE extends for 4 GiB, and so includes the last page.
        boolean lastPageIsUnused =
                !program.uses(Arg.WIDE) && program.calls().stream().allMatch(call -> call.pagesNeeded() <= lastPage);
        if (lastPageIsUnused && kernel.missingFeatureFor(program.setup(), migrate) == null) {
            return migrate.with(Arg.MM, mm);
        }
        return Call.of(CallType.OBSERVE).with(Arg.VIEW, "system").with(Arg.MM, mm);
    }
}
