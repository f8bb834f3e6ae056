package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs one transition again on both kernels, with each of {@link Disturbance#FEW}, to tell its differences from
 * {@link Noise}.
 */
final class Reruns {
    private final Comparer kernels;
    private final Transition transition;
    private final Program program;
    private final List<Call> prelude;
    private final Map<Disturbance, Subject.Observed> withPatch = new HashMap<>();
    private final Map<Disturbance, Subject.Observed> onBase = new HashMap<>();

    /** @param program the calls of the transition, and those that observe it */
    Reruns(Comparer kernels, Transition transition, Program program) {
        this.kernels = kernels;
        this.transition = transition;
        this.program = program;
        this.prelude = parkKhugepaged(transition.program(), kernels.features().pmdOrder());
    }

    /**
     * A process's first THP wakes khugepaged ({@code __khugepaged_enter}), which then races with the following calls.
     * After the returned calls and a sleep, it has made that scan and waits ten seconds for the next. A program that
     * lets khugepaged run must register by itself.
     */
    private static List<Call> parkKhugepaged(Program program, int pmdOrder) {
        boolean races = program.setup().get(Arg.ORDER) == pmdOrder
                && program.calls().stream().noneMatch(call -> call.type() == CallType.KHUGEPAGED);
        String calls = "setup pages=%1$d; mmap len=%1$d; store data=1; munmap len=%1$d";
        return races ? Program.parse(calls.formatted(1 << pmdOrder)).calls() : List.of();
    }

    /** Whether the patch causes a difference in an observable. */
    boolean confirms(Difference difference) {
        return isReal(variant -> onBase(difference, variant), variant -> repeats(difference, variant));
    }

    private Noise.Sighting onBase(Difference difference, Disturbance variant) {
        Subject.Observed seen = base(variant);
        if (seen.outcome().failure() != null) {
            return Noise.Sighting.UNKNOWN;
        }
        return Noise.Sighting.of(!isCounter(difference)
                && seen.behaviour().value(difference.observable()).equals(difference.now()));
    }

    private boolean repeats(Difference difference, Disturbance variant) {
        Subject.Observed seen = patched(variant);
        if (seen.outcome().failure() != null) {
            return false;
        }
        Difference again = seen.behaviour().differenceFrom(base(variant).behaviour(), difference.observable());
        return again != null && differsAlike(difference, again);
    }

    /**
     * A disturbance moves counters on both kernels, so only the direction of their difference must stay. Anything else
     * must not take the base's value.
     */
    static boolean differsAlike(Difference first, Difference again) {
        return isCounter(first)
                ? again.direction() == first.direction()
                : !again.now().equals(first.was());
    }

    private static boolean isCounter(Difference difference) {
        return difference.observable().category() == Observable.Category.COUNTER;
    }

    private boolean isReal(Function<Disturbance, Noise.Sighting> shownOnBase, Predicate<Disturbance> repeats) {
        // The difference must repeat in every variant, so the first that explains it spares the runs of the others.
        return Disturbance.FEW.stream()
                .allMatch(variant -> Noise.decide(Stream.of(variant), shownOnBase, repeats, 1, kernels.stop())
                        .isReal());
    }

    /** The number of the transition's call in a rerun, from 1. The disturbance adds a sleep. */
    private int callNumber() {
        return prelude.size() + 1 + transition.program().calls().size();
    }

    private Subject.Observed base(Disturbance variant) {
        return onBase.computeIfAbsent(variant, key -> run(kernels.base(), variant));
    }

    private Subject.Observed patched(Disturbance variant) {
        return withPatch.computeIfAbsent(variant, key -> {
            Subject.Observed seen = run(kernels.patched(), variant);
            Outcome outcome = seen.outcome();
            if (outcome.failure() != null) {
                kernels.failures()
                        .add(new JobResult.Failed(
                                List.of(variant.earlier(program.setup())),
                                outcome.program(),
                                outcome.failures(),
                                null));
            }
            return seen;
        });
    }

    private Subject.Observed run(Runner runner, Disturbance variant) {
        Program delayed = new Program(program.setup(), prelude)
                .then(variant.delay(program).calls());
        Program beforeCall = ProgramSlice.through(delayed, callNumber() - 1);
        return new Subject(runner, unused -> {}).observe(variant.earlier(program.setup()), beforeCall, delayed);
    }
}
